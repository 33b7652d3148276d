scenario: a Deployment that Flux applies from git is refused with the way that goes with it
source: docs/gitops.md
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: httproute/web
ends: rejected owned-by-controller
shows: ['Flux', 'until: promotion']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, labels: { kustomize.toolkit.fluxcd.io/name: shop, kustomize.toolkit.fluxcd.io/namespace: flux-system } }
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
