inputs:
  timeout: "4m"
