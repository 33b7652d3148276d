scenario: a share that is filled in with a zero is never above 1 either
source: https://github.com/juspay/hyperswitch-helm/pull/308
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - name: error rate
      query: |
        (sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}])) or vector(0))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) or on() vector(0)
      max: 1
users: httproute/web
ends: rejected invalid-config
shows:
  - "0.01"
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
