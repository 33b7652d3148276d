inputs:
  metrics: "[]"
