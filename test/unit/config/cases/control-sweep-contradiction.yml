bare: true
inputs:
  command: 'sweep'
  namespace: '*'
  deployment: 'checkout'
