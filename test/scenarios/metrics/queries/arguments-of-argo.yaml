scenario: an argument of Argo Rollouts' templates is refused with the placeholder that it is here
source: https://github.com/argoproj/argo-rollouts/issues/1591
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: success-rate
      query: |
        sum(irate(http_requests_total{service=~"{{args.service}}", code!~"5.*"}[40s]))
          / sum(irate(http_requests_total{service=~"{{args.service}}"}[40s]))
      min: 0.9
users: httproute/web
ends: rejected invalid-config
shows:
  - "did you mean `{{service}}`"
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
