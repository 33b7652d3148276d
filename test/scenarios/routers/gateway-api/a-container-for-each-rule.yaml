scenario: two containers of one repository, each behind a rule of its own, are judged together
source: https://github.com/fluxcd/flagger/issues/1734
with:
  image: |
    front=ghcr.io/acme/web:2-bad50
    back=ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: rolled-back metric-failed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - { name: front, image: ghcr.io/acme/web:1, ports: [{ containerPort: 8080 }] }
        - { name: back, image: ghcr.io/acme/web:0.9, ports: [{ containerPort: 8081 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports:
    - { name: http, port: 8080, targetPort: 8080 }
    - { name: tcp-8081, port: 8081, targetPort: 8081 }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - { backendRefs: [{ name: web, port: 8080 }] }
    - matches: [{ path: { type: PathPrefix, value: /back } }]
      backendRefs: [{ name: web, port: 8081 }]
