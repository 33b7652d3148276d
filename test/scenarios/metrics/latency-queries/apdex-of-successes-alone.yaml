scenario: a version that fails fast goes back by an Apdex that counts only successes as satisfied
source: https://github.com/slanatech/swagger-stats/issues/21
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: apdex
      query: |
        (
          sum(rate(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}", le="0.025", code=~"^2..$"}[1m]))
          + sum(rate(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}", le="0.1", code=~"^2..$"}[1m]))
        ) / 2 / sum(rate(http_request_duration_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}"}[1m]))
      min: 0.9
users: httproute/web
ends: rolled-back metric-failed
shows: ["apdex"]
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
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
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
