scenario: a Service that prefers the pods of the same zone, behind an HTTPRoute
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
