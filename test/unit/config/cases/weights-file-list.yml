file: |
  weights: [5, x, 0, 10.25]
