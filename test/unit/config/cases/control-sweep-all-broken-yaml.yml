bare: true
inputs:
  command: 'sweep'
  namespace: '*'
file: |
  weights: [5, 10
