scenario: the flag by which mimirtool takes a token is told how a header is written, and the token is not shown
source: https://github.com/grafana/mimir/pull/9587
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  prometheus: "{{store}}"
  prometheus-headers: --auth-token=reader-4711-abc
users: httproute/web
login: Bearer reader-4711-abc
ends: rejected invalid-config
shows:
  - "Name: value"
hides:
  - reader-4711-abc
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
