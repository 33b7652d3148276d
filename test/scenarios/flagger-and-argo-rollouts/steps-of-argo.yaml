scenario: the steps of a Rollout are refused with this action's keys
source: https://github.com/deployah-dev/deployah/issues/34
with:
  image: registry.example/web:2
  deployment: web
  steps: |
    - setWeight: 10
    - pause: { duration: 5m }
    - setWeight: 50
    - pause: {}
  metrics: |
    - preset: auto
users: httproute/web
ends: rejected invalid-config
shows:
  - "did you mean `weight`"
  - "`interval`"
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
