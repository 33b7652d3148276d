inputs:
  watchdog-image: 'registry.example/tools/kubectl:1.35'
  watchdog-service-account: 'watchdog'
