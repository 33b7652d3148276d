inputs:
  weights: "5, 5, 10"
