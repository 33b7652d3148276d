inputs: {}
file: |
  image: [ghcr.io/acme/checkout:latest]
  weights: 5% 20% 50%
  interval: 1 min
  fail-on-rollback: "No"
  comment: on
