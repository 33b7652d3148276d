scenario: "a good version without any error is promoted by a share that is summed by its one job"
source: https://www.esb1995.com/en/courses/devops-engineering/lessons/62LxkZ20
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum by (job) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", status=~"5.."}[5m]))
        / sum by (job) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]))
      max: 1%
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
