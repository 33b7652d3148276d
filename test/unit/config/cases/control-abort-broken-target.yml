bare: true
inputs:
  command: 'abort'
file: |
  deployment: checkout
  weights: [5, 10
