file: |
  weights: 5, 10, 20.5
  interval: 5s
