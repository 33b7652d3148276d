scenario: an Ingress that leads to a headless Service
source: https://github.com/traefik/traefik/issues/6807
base: [deployment, service, ingress, auto-metrics]
users: ingress/web
ends: promoted completed
---
kind: Service
spec:
  clusterIP: None
