scenario: Flagger's 500 for a percentile in seconds, which no bucket reaches, is refused
source: https://github.com/fluxcd/flagger/blob/main/docs/gitbook/usage/metrics.md
with:
  command: plan
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: p99
      query: |
        histogram_quantile(0.99, sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[1m])) by (le))
      max: 500
rps: 10
users: httproute/web
ends: rejected metric-invalid
shows: ['max: 0.5', 'can never be exceeded']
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
