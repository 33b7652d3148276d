inputs:
  interval: "60"
