scenario: an init container that the manifest moves to latest while image sets the app is named in a warning
source: a Deployment file with one placeholder tag for the app and its migration
with:
  manifest: web.yaml
  image: ghcr.io/acme/web:2
  command: plan
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          initContainers: [{ name: migrate, image: "ghcr.io/acme/web:latest" }]
          containers: [{ name: web, image: "ghcr.io/acme/web:latest", ports: [{ name: http, containerPort: 8080 }] }]
ends: planned planned
shows: ['init container "migrate" gets ghcr.io/acme/web:latest', 'migrate=IMAGE']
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
      initContainers: [{ name: migrate, image: "ghcr.io/acme/web:1" }]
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
