scenario: "`command: plan` shows how many pods the weights 70 and 95 need with two stable pods"
source: https://github.com/argoproj/argo-rollouts/issues/2281
base: [deployment, service]
with:
  command: plan
  route: replicas
  weights: 70, 95
  interval: 180s
users: service/web
ends: planned planned
shows: [41 canary and stable pods]
