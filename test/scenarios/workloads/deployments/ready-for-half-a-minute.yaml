scenario: "a Deployment with `minReadySeconds: 30` is promoted"
source: https://github.com/traefik/traefik-helm-chart/pull/540
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
kind: Deployment
spec:
  minReadySeconds: 30
