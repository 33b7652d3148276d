inputs:
  watchdog-image: 'registry.example/kubectl@sha256:0123456789abcdef0123456789abcdef'
  watchdog-service-account: 'watchdog'
