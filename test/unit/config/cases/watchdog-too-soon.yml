inputs:
  watchdog-image: 'kubectl@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef'
  watchdog-service-account: 'watchdog'
  watchdog-after: '20s'
