inputs:
  interval: "0s"
