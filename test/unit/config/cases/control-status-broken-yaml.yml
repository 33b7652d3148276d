bare: true
inputs:
  command: 'status'
file: |
  weights: [5, 10
