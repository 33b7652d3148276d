inputs:
  steps: "- {weight: 5}\n"
  weights: "5, 10"
  interval: "60s"
