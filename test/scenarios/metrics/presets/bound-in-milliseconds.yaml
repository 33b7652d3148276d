scenario: a bound in milliseconds on a histogram in seconds is refused with the bounds that there are
source: https://github.com/rycus86/prometheus_flask_exporter/issues/172
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: latency
      histogram: http_request_duration_seconds_bucket{pod=~"{{pods}}"}
      bound: 500
      unit: ms
users: httproute/web
ends: rejected metric-invalid
shows:
  - "0.5"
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
