inputs:
  steps: "weight: 5"
