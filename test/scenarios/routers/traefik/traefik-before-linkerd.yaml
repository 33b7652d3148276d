scenario: an IngressRoute whose middleware tells Linkerd the Service, so that weights do not count, is told of it
source: https://github.com/fluxcd/flagger/issues/826
with:
  image: ghcr.io/acme/web:2
  deployment: web
  command: plan
ends: planned planned
shows: ["l5d-dst-override"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
      annotations: { linkerd.io/inject: enabled }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: [websecure]
  routes:
    - kind: Rule
      match: Host(`web.example`)
      middlewares: [{ name: l5d-header }]
      services:
        - { name: web, port: 80 }
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: { name: l5d-header }
spec:
  headers:
    customRequestHeaders: { l5d-dst-override: "web.shop.svc.cluster.local:80" }
