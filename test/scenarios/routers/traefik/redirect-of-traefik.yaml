scenario: an IngressRoute for HTTPS, beside one that only sends callers there
source: https://github.com/traefik/traefik/issues/7223
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: ingressroute/web-secure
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web-secure }
spec: { entryPoints: [websecure], routes: [{ match: Host(`web.example.com`), kind: Rule, services: [{ name: web, port: 80 }] }] }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec: { entryPoints: [web], routes: [{ match: Host(`web.example.com`), kind: Rule, middlewares: [{ name: redirect-https }], services: [{ name: web, port: 80 }] }] }
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: { name: redirect-https }
spec: { redirectScheme: { scheme: https, permanent: true } }
