inputs:
  weights: "10, 5"
