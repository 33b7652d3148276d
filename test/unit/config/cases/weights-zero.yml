inputs:
  weights: "0"
