scenario: eight pods without an autoscaler give half of their users to a canary that is large enough
source: https://github.com/fluxcd/flagger/issues/360
base: [deployment, service, httproute, auto-metrics]
with:
  weights: 10, 50
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
shows:
  - 4 pods
---
kind: Deployment
spec:
  replicas: 8
