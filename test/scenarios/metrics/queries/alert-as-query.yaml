scenario: the expression of an alert is empty while all is well, and refused with the cause
source: https://github.com/milo-os/milo/issues/794
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: too many errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) > 0.05
      max: 0.05
users: httproute/web
ends: rejected invalid-config
shows:
  - "comparison"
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
