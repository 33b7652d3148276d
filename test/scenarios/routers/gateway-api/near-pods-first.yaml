scenario: "a Service with `trafficDistribution: PreferClose` behind an HTTPRoute is promoted"
source: https://github.com/fluxcd/flagger/issues/1833
base: [deployment, service, httproute, auto-metrics]
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
---
kind: Deployment
spec:
  replicas: 3
---
kind: Service
spec:
  trafficDistribution: PreferClose
  ipFamilyPolicy: PreferDualStack
