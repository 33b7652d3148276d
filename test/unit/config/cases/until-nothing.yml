file: |
  weights: 5, 10
  until:
