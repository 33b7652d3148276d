bare: true
inputs:
  command: 'sweep'
  namespace: 'shop'
file: |
  weights: [5, 10
