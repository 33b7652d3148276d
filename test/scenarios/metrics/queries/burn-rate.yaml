scenario: a good version without any error is promoted by the rate at which it burns the budget
source: https://sre.google/workbook/alerting-on-slos/
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: burn rate
      query: |
        (
          sum(rate(http_requests_total{pod=~"{{pods}}", status=~"5.."}[1m]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m]))
        ) / 0.001
      max: 14.4
users: httproute/web
ends: promoted completed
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
