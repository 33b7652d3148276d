inputs:
  watchdog-service-account: 'watchdog'
  watchdog-after: '2m'
