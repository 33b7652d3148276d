scenario: a good version is promoted by its percentage of 200
source: https://github.com/fluxcd/flagger/issues/795
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: request-success-rate
      query: |
        sum(
        rate(
          http_requests_total{
            code="200",
            job="pods",
            pod=~"{{pods}}"}
            [{{window}}]
            )
          )
          /
        sum(
          rate(
            http_requests_total{
              job="pods",
              pod=~"{{pods}}"}
              [{{window}}]
              )
            ) * 100
      min: 99
      every: 1s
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
