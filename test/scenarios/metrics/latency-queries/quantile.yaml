scenario: a good version is promoted by its 99th percentile
source: https://github.com/prometheus/docs/pull/43
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: p99
      query: histogram_quantile(0.99, sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[{{window}}])) by (le))
      max: 0.5
      unit: s
      every: 1s
users: httproute/web
ends: promoted completed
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
