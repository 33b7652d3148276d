scenario: a route with one dash too many, so that its first rule has no backend, is released by the second
source: https://github.com/traefik/traefik/pull/10630
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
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
      containers: [{ name: web, image: ghcr.io/acme/web:1, ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - { matches: [{ path: { type: Exact, value: /bar } }] }
    - backendRefs: [{ group: "", kind: Service, name: web, port: 80, weight: 1 }]
      matches: [{ path: { type: PathPrefix, value: / } }]
