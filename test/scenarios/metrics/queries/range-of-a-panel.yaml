scenario: the whole range of a dashboard is read as the window
source: https://github.com/chainstacklabs/compare-dashboard-functions/pull/70
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: success
      query: |
        sum(increase(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"2.."}[$__range]))
        / sum(increase(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[$__range]))
      min: 0.99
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
