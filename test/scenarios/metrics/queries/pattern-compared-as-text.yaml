scenario: a pattern behind != leaves every failure in, and is refused
source: https://github.com/fluxcd/flagger/issues/610
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - name: success rate
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", status!="5.*"}[{{window}}]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      min: 0.95
users: httproute/web
ends: rejected metric-not-found
shows:
  - '!~'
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
