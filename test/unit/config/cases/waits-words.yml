file: |
  hold: forever
  lock-wait: none
  approval-timeout: 1 hour
