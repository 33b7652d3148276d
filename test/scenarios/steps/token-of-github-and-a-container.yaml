scenario: the inputs of an action that records deployments are told their names here
source: the README of a public action called Deploy to Kubernetes, whose token is that of GitHub
with:
  image: ghcr.io/acme/web:2
  deployment: web
  container: web
  token: ghs_0123456789abcdefghijklmnopqrstuvwxyz
users: httproute/web
ends: rejected invalid-config
shows:
  - github-token
  - container
hides:
  - ghs_0123456789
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
