inputs:
  weights: "100.5"
