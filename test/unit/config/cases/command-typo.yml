inputs:
  command: "plna"
