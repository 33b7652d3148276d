inputs:
  weights: "abc"
