inputs:
  command: "plan"
  route: "replicas"
