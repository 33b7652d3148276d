inputs:
  hold: '60'
  lock-wait: '600'
  approval-timeout: '1'
  watchdog-after: '45'
