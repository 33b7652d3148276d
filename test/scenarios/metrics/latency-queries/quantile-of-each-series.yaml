scenario: a percentile without a sum is refused with the sum that belongs into it
source: https://grokdatum.github.io/grokdevops-wiki/library/topics/alerting-rules/street_ops
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: p99
      query: |
        histogram_quantile(0.99, rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[5m]))
      max: 0.5
users: httproute/web
ends: rejected metric-invalid
shows: [sum by (le)]
rps: 10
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
