file: |
  weights: 5
  ---
  weights: 6
