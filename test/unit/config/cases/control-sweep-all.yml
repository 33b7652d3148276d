bare: true
inputs:
  command: 'sweep'
  namespace: '*'
file: |
  deployment: checkout
  weights: 5, 10
