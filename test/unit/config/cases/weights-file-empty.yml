file: |
  weights: []
