file: |
  weights: 5, 10
  until: 100
