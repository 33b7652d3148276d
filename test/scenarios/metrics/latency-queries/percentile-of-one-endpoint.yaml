scenario: a slow version is found by the percentile of one endpoint, with a limit in milliseconds
source: https://github.com/SigNoz/signoz.io/issues/145
with:
  image: ghcr.io/acme/web:2-slow
  deployment: web
  metrics: |
    - name: p99 of orders
      query: histogram_quantile(0.99, sum(rate(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}", operation="GET /orders/{id}"}[{{window}}])) by (le))
      max: 200ms
      every: 1s
relabel:
  - { target_label: operation, replacement: "GET /orders/{id}" }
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
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
