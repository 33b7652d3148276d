scenario: weights in brackets, as Flagger has its steps, are weights
source: https://docs.flagger.app/usage/deployment-strategies
base: [deployment, service, httproute]
with:
  command: plan
  weights: '[10, 20, 50]'
ends: planned planned
