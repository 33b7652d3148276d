scenario: of tags that are separated by commas, the one of the commit is released
source: https://github.com/devcontainers/ci/issues/235
with:
  image: registry.example/web:main,registry.example/web:sha-860c190
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
shows:
  - "web:sha-860c190"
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
