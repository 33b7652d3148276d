scenario: "a slow version is found by the percentile of its slowest route"
source: https://whlapinel.github.io/learning-plan/distributed-systems/phase6/week2/day09.html
with:
  image: registry.example/web:2-slow900
  deployment: web
  metrics: |
    - name: slowest route
      query: |
        topk(1, histogram_quantile(0.99, sum by (route, le) (rate(request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]))))
      max: 400ms
relabel:
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "request_duration_seconds_$1" }
  - { target_label: route, replacement: "/items/{id}" }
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
