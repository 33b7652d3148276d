bare: true
inputs:
  command: 'abort'
  deployment: 'checkout'
  namespace: 'shop'
  fail-on-rollback: 'false'
  pod-logs: 'off'
