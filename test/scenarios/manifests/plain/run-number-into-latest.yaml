scenario: the number of the run replaces the tag that the manifest has
source: https://github.com/Azure/k8s-deploy/issues/286
with:
  manifest: manifests/dev/deployment.yaml
  image: registry.example/web:4961516330
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
files:
  manifests/dev/deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          containers: [{ name: web, image: "registry.example/web:latest", ports: [{ name: http, containerPort: 8080 }] }]
ends: promoted completed
shows:
  - "web:4961516330"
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
