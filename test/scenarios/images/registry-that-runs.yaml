scenario: of one image in two registries, the one that the Deployment runs is released
source: https://github.com/docker/metadata-action#usage
with:
  image: |
    acme/web:1.4.2
    ghcr.io/acme/web:1.4.2
  deployment: web
users: httproute/web
ends: promoted completed
shows: [ghcr.io/acme/web:1.4.2]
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1.4.1", ports: [{ name: http, containerPort: 8080 }] }]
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
