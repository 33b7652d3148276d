inputs:
  weights: "-5"
