scenario: a limit that stable itself does not keep is warned of before any traffic moves
source: https://github.com/fluxcd/flagger/issues/1685
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: p99
      query: histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[1m])))
      max: 0.0001
      unit: s
users: httproute/web
ends: rolled-back metric-failed
shows: ["Stable itself is beyond the limit"]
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
