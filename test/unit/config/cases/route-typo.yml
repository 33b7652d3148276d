inputs:
  route: "replica"
