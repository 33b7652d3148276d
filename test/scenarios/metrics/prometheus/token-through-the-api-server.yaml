scenario: "a token for a store behind service:// cannot arrive, and the refusal names the header"
source: https://github.com/fluxcd/flagger/issues/717
with:
  image: registry.example/web:2
  deployment: web
  prometheus: "service://monitoring/prometheus:9090"
  prometheus-headers: |
    Authorization: Bearer sandbox-reader-7c41d9e2
  metrics: |
    - preset: auto
users: httproute/web
ends: rejected invalid-config
login: "Bearer sandbox-reader-7c41d9e2"
shows: ["Authorization", "service://"]
hides: ["sandbox-reader-7c41d9e2"]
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
