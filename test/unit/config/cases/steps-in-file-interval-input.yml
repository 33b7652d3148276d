inputs:
  interval: 10s
file: |
  steps: [{weight: 5}]
