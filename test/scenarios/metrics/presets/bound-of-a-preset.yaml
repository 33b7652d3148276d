scenario: a bound with its unit is that of the histogram that the preset finds
source: https://github.com/fluxcd/flagger/blob/main/docs/gitbook/usage/metrics.md
with:
  command: plan
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
      bound: 500ms
rps: 10
users: httproute/web
ends: planned planned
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
