scenario: an IngressRoute that holds users on a pod is refused with what holds them on a version
source: the Sticky sessions page of Traefik's documentation
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: ingressroute/web
ends: rejected route-unsupported
shows: ['holds each user on one pod by sticky.cookie', 'weighted.sticky.cookie', 'allow: IngressRoute/web']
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
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec: { routes: [{ kind: Rule, match: "Host(`web.example`)", services: [{ name: web, port: 80, sticky: { cookie: { httpOnly: true } } }] }] }
