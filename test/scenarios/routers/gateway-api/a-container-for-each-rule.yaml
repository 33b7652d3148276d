scenario: a bad version of two containers from one repository, each behind its own HTTPRoute rule, is rolled back
source: https://github.com/fluxcd/flagger/issues/1734
base: [deployment, service, httproute, auto-metrics]
with:
  image: |
    front=ghcr.io/acme/web:2-bad50
    back=ghcr.io/acme/web:2-bad50
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - { name: front, image: ghcr.io/acme/web:1, ports: [{ containerPort: 8080 }] }
        - { name: back, image: ghcr.io/acme/web:0.9, ports: [{ containerPort: 8081 }] }
---
kind: Service
spec:
  ports:
    - { name: http, port: 8080, targetPort: 8080 }
    - { name: tcp-8081, port: 8081, targetPort: 8081 }
---
kind: HTTPRoute
spec:
  rules:
    - { backendRefs: [{ name: web, port: 8080 }] }
    - matches: [{ path: { type: PathPrefix, value: /back } }]
      backendRefs: [{ name: web, port: 8081 }]
