scenario: an Ingress that leads to a headless Service
source: https://github.com/traefik/traefik/issues/6807
base: [deployment, service, ingress, auto-metrics]
users: ingress/web
ends: promoted completed
rules: [preset-auto-selected, router-end-of-life]
---
kind: Service
spec:
  clusterIP: None
