inputs:
  command: "status"
