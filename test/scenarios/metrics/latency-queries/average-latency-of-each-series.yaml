scenario: a mean latency without a sum is refused, with the sum that it needs
source: https://github.com/fluxcd/flagger/issues/610
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: mean latency
      query: |
        rate(http_request_duration_seconds_sum{pod=~"{{pods}}"}[{{window}}])
          / rate(http_request_duration_seconds_count{pod=~"{{pods}}"}[{{window}}])
      max: 0.5
users: httproute/web
ends: rejected metric-invalid
shows:
  - "sum("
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
