file: |
  - weights: 5
