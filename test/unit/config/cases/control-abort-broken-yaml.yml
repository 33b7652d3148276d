inputs:
  command: 'abort'
file: |
  weights: [5, 10
