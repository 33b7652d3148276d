inputs:
  watchdog-image: 'not an image'
  watchdog-service-account: 'Watch_Dog'
  watchdog-after: '1d'
