scenario: a query of Flagger says which placeholders it has here
source: https://docs.flagger.app/usage/metrics
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: error rate
      query: |
        100 - sum(rate(http_requests_total{pod=~"{{ target }}-.*", code!~"5.."}[{{ interval }}]))
          / sum(rate(http_requests_total{pod=~"{{ target }}-.*"}[{{ interval }}])) * 100
      max: 1
users: httproute/web
ends: rejected invalid-config
shows:
  - "did you mean `{{window}}`"
  - "did you mean `{{deployment}}`"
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
