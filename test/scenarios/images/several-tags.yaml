scenario: of the tags that docker/metadata-action prints, the one of the commit is released
source: https://github.com/docker/metadata-action#outputs
with:
  image: |
    registry.example/web:latest
    registry.example/web:main
    registry.example/web:sha-860c190
  deployment: deployment/web
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
shows:
  - "has 3 tags of one image"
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
