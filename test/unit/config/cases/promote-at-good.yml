inputs:
  promote-at: last-step
  weights: 5, 20, 50
