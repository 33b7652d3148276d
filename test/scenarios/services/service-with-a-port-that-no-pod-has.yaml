scenario: a second port of the Service that names nothing in the pods does not hold the release up
source: https://github.com/kubernetes/ingress-nginx/issues/12358
base: [deployment, service, ingress, auto-metrics]
users: ingress/web
ends: promoted completed
rules: [preset-auto-selected, router-end-of-life]
---
kind: Service
spec: { ports: [{ name: http, port: 80, targetPort: http }, { name: https, port: 443, targetPort: https }] }
