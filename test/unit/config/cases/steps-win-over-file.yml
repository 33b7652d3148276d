inputs:
  steps: "[{weight: 5}, {weight: 50, interval: 10s}]"
file: |
  weights: 1, 2
  interval: 5m
