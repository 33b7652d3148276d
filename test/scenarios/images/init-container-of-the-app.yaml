scenario: an init container from the released repository that keeps the old image gets a warning
source: migrations as an init container
with:
  image: registry.example/app:2
  deployment: app
ends: promoted completed
rules: [image-container-left-behind]
shows: ['"migrate"', "registry.example/app:1", "migrate=IMAGE"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: app }
spec:
  replicas: 2
  selector: { matchLabels: { app: app } }
  template:
    metadata: { labels: { app: app } }
    spec:
      initContainers: [{ name: migrate, image: "registry.example/app:1", command: [./migrate] }]
      containers: [{ name: app, image: "registry.example/app:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: app }
spec: { selector: { app: app }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: app }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: app, port: 80 }]
