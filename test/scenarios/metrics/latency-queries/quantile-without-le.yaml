scenario: a percentile whose sum drops the buckets is refused with what is missing
source: https://github.com/letsencrypt/unbound_exporter/issues/4
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: p95
      query: histogram_quantile(0.95, sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[{{window}}])))
      max: 0.5
users: httproute/web
ends: rejected invalid-config
shows:
  - "by (le)"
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
