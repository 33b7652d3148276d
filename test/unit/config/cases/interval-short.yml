inputs:
  interval: "5s"
