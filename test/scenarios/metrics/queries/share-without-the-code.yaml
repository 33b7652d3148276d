scenario: a share that only sums the code away has a number for each pod, and is refused before the first error shows it
source: https://github.com/grafana/grafana/pull/63382
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        100 * sum without (code, status) (rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])) / sum without (code, status) (rate(http_requests_total{pod=~"{{pods}}"}[1m]))
      max: 5
users: httproute/web
ends: rejected metric-invalid
shows: ["sum("]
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
