scenario: counters that are the same for both versions are refused
source: https://github.com/juspay/hyperswitch-helm/pull/308
with:
  image: registry.example/web:2-bad50
  deployment: web
  weights: "20, 50"
  metrics: |
    - name: errors
      requests: http_requests_total{app="web"}
      failures: http_requests_total{app="web", code=~"5.."}
users: httproute/web
ends: rejected invalid-config
shows:
  - "{{pods}}"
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
