inputs:
  interval: "one minute"
