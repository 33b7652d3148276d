scenario: a good version without any error is promoted by its availability
source: https://github.com/prometheus/prometheus/issues/17032
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: availability
      query: |
        100 * (1 - sum(rate(http_requests_total{pod=~"{{pods}}", status=~"5.."}[{{window}}]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])))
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
