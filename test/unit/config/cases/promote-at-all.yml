file: |
  weights: 5, 50, 100
  promote-at: last-step
