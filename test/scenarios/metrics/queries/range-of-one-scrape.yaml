scenario: a range of one scrape gives no rate, and is refused with the cause
source: https://github.com/fluxcd/flagger/issues/839
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: success-percentage
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.*"}[200ms]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[200ms]))
      min: 0.99
users: httproute/web
ends: rejected metric-not-found
shows:
  - "is too short"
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
