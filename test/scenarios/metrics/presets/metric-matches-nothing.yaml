scenario: a metric whose name lacks a letter names the right one
source: docs/metrics/prometheus.md
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: errors
      requests: http_request_total{pod=~"{{pods}}"}
      failures: http_request_total{pod=~"{{pods}}", code=~"5.."}
users: httproute/web
ends: rejected metric-not-found
shows:
  - "There is no metric \"http_request_total\" → Did you mean \"http_requests_total\"?"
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
