inputs:
  weights: "7"
  image: "a:1"
  deployment: "mine"
file: |
  deployment: other
  weights: 1, 2
  steps:
    - weight: 3
  comment: false
