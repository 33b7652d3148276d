inputs:
  min-requests: "20.5"
