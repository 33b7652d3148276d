scenario: a version that is slow is called slow
source: docs/judgement.md
with:
  image: registry.example/web:2-slow900
  deployment: web
  interval: 10s
  metrics: |
    - preset: auto
users: httproute/web
ends: rolled-back metric-failed
shows:
  - "too many slow requests (`http: latency`)"
  - "`http: latency` too slow"
  - "**0 user requests failed**"
hides:
  - "latency` failed"
  - "latency failed"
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
