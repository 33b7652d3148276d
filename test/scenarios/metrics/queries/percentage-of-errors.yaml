scenario: a bad version is rolled back by its percentage of errors
source: https://whlapinel.github.io/learning-plan/distributed-systems/phase6/week2/day09.html
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: error rate
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", status=~"5.."}[1m]))
        / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m])) * 100
      max: 5
      unit: "%"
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
