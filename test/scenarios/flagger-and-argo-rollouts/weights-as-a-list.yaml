scenario: "`weights` in brackets, like Flagger's `stepWeights`, is accepted"
source: https://docs.flagger.app/usage/deployment-strategies
base: [deployment, service, httproute]
with:
  command: plan
  weights: '[10, 20, 50]'
ends: planned planned
