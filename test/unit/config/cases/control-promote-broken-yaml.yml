inputs:
  command: 'promote'
file: |
  weights: [5, 10
