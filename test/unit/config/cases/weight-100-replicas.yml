inputs:
  route: "replicas"
  weights: "50, 100"
