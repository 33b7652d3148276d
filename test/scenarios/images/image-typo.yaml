scenario: an image that does not exist is said at once, and not waited for
source: https://kubernetes.io/docs/concepts/containers/images/#imagepullbackoff
with:
  image: registry.example/web:2-missing
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: rolled-back canary-not-ready
shows:
  - "the canary cannot start: container web: registry.example/web:2-missing does not exist: push it first"
  - "**What to do next**"
hides:
  - "waited"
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
