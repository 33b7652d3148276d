scenario: the quantile 1, for the slowest request, rolls a slow version back
source: https://github.com/grafana/grafana/issues/76830
with:
  image: ghcr.io/acme/web:2-slow
  deployment: web
  metrics: |
    - name: slowest
      query: |
        histogram_quantile(1, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[{{window}}])))
      max: 250ms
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
