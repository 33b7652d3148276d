inputs:
  metrics: auto
