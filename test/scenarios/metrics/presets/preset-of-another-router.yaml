scenario: the preset of a router that nobody scrapes is refused, and leads on
source: https://github.com/fluxcd/flagger/issues/1330
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: traefik
users: httproute/web
ends: rejected metric-not-found
shows: ['traefik_service_requests_total', 'preset: auto']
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
