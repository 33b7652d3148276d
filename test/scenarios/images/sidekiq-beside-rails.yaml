scenario: of two containers with the same image none is left behind
source: https://github.com/OperationCode/operationcode_backend/issues/235
with:
  image: ghcr.io/acme/rails:2
  deployment: web
ends: rejected invalid-config
shows: ['web=ghcr.io/acme/rails:2', 'sidekiq=ghcr.io/acme/rails:2']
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
      containers: [{ name: web, image: "ghcr.io/acme/rails:1", ports: [{ name: http, containerPort: 8080 }] }, { name: sidekiq, image: "ghcr.io/acme/rails:1", command: [bundle, exec, sidekiq] }]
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
