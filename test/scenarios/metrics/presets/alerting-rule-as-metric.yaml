scenario: an alerting rule in the list of metrics is told the keys that it has here
source: https://github.com/bitnami/charts/issues/9028
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - alert: TooManyErrors
      expr: sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])) > 3
      for: 0m
      labels:
        severity: critical
      annotations:
        summary: Too many errors
users: httproute/web
ends: rejected invalid-config
shows: ["query", "max"]
hides: ["`external`", "nothing to judge"]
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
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
