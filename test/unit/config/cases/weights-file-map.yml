file: |
  weights: {a: 1}
