inputs:
  command: 'plan'
  watchdog-image: 'kubectl:1.35@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef'
  watchdog-service-account: 'canary.watchdog'
  watchdog-after: '30s'
