scenario: four pods give three quarters to the canary and are then updated in place
source: https://github.com/argoproj/argo-rollouts/issues/1029
base: [deployment, service, ingress, auto-metrics]
with:
  weights: "75"
  promote-at: last-step
users: ingress/web
ends: promoted completed
rules: [preset-auto-selected, router-end-of-life]
shows:
  - 75%
---
kind: Deployment
spec:
  replicas: 4
