scenario: an IngressRoute with middlewares of another namespace and a named port is released
source: https://github.com/traefik/traefik/issues/11517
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
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: [ websecure ]
  routes:
    - match: Host(`shop.example`)
      kind: Rule
      middlewares: [ { name: login-errors, namespace: auth }, { name: login, namespace: auth } ]
      services: [ { name: web, port: http } ]
