scenario: containers that declare no port, behind a Service that knows it
source: https://github.com/fluxcd/flagger/issues/351
base: [deployment, service, httproute, auto-metrics]
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1" }]
---
kind: Service
spec: { ports: [{ port: 80, targetPort: 3000 }] }
