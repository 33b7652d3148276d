scenario: an init container that migrates gets its image by name, as the app does
source: https://github.com/kubernetes/kubectl/issues/503
with:
  image: |
    migrate=ghcr.io/acme/web:2
    web=ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
hides: ['keeps']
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
      initContainers: [{ name: migrate, image: "ghcr.io/acme/web:1", command: [./migrate] }]
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
