inputs:
  weights: "5, 12.55"
