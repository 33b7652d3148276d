scenario: of canary.yml and canary.yaml the first is read, and the log says so
source: a repository in which two people wrote one
with:
  image: registry.example/web:2
users: httproute/web
files:
  .github/canary.yml: |
    deployment: web
    metrics:
      preset: auto
  .github/canary.yaml: |
    deployment: old
ends: promoted completed
shows:
  - "`.github/canary.yaml` is not read"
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
