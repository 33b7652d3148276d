scenario: a shop with hardly any users cannot be judged, which is no failure of the version
source: docs/judgement.md
with:
  image: registry.example/web:2
  deployment: web
  weights: 5, 50
  interval: 10s
  no-data-timeout: 20s
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}"}
      failures: http_requests_total{pod=~"{{pods}}", code=~"5.."}
users: httproute/web
rps: 1
ends: rolled-back metric-no-data
shows:
  - "| ⚪ | **50 %** |"
  - "not judged: too little data"
  - "With little traffic, use longer intervals"
hides:
  - "❌"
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
