scenario: of two tags one came out empty, and latest is not released in its place
source: https://github.com/MicrosoftDocs/mslearn-aks-deployment-pipeline-github-actions/issues/7
with:
  image: "ghcr.io/acme/web:latest,ghcr.io/acme/web:"
  deployment: web
users: httproute/web
ends: rejected invalid-config
shows:
  - empty
hides:
  - needs its container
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
