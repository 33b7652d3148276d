inputs:
  weights: "5%, 10%"
