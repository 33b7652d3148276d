scenario: an average over time of a rate, without a subquery, is refused for the range that it lacks
source: https://github.com/prometheus/prometheus/issues/16396
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        avg_over_time(sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])))
      max: 0.5
users: httproute/web
ends: rejected metric-invalid
shows:
  - range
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
