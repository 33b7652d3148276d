scenario: a slow version is found by a percentile for each app, of instant rates and in milliseconds
source: https://github.com/kslat3r/sundial-discovery (hose/queries/http-request-duration.js)
with:
  image: ghcr.io/acme/web:2-slow900
  deployment: web
  metrics: |
    - name: latency
      query: |
        histogram_quantile(0.95, sum(irate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[1m])) by (le, app)) * 1000
      max: 500ms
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
