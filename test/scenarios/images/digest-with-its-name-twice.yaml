scenario: a digest that has its sha256 twice, because the output already begins with it, is released
source: https://github.com/mr-smithers-excellent/docker-build-push/issues/148
with:
  image: ghcr.io/acme/web@sha256:sha256:4b4f1f1bd1dc4b8ec6fb4a1a05ea5a1ed1f7d9a2c1f7b6de9c0d3a5e8f7b2c10
  deployment: web
users: httproute/web
ends: promoted completed
shows: ['web@sha256:4b4f1f1bd1dc4b8ec6fb4a1a05ea5a1ed1f7d9a2c1f7b6de9c0d3a5e8f7b2c10']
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
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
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
