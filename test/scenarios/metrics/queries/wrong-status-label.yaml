scenario: a share of errors by a label that no series has is refused, and no pass
source: a dashboard of another framework
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: error rate
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", response_code=~"5.."}[{{window}}]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max: 0.05
users: httproute/web
ends: rejected metric-not-found
shows:
  - "response_code"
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
