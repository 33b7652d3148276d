bare: true
inputs:
  command: 'rollback'
  deployment: 'checkout'
  until: '50'
