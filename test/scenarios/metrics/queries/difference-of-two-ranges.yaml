scenario: a short rate less a long one keeps both ranges, and can fail
source: a gate on the change of a rate
with:
  image: registry.example/web:2-bad50
  deployment: web
  interval: 30s
  metrics: |
    - name: rising errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[30m])) - sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m]))
      min: -0.1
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
