scenario: an IngressRoute in the API group that Traefik 3 has dropped is refused with both groups
source: https://github.com/traefik/traefik/issues/7223
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: ingressroute/web
ends: rejected route-not-found
shows: [traefik.containo.us, traefik.io]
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
apiVersion: traefik.containo.us/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: [websecure]
  routes:
    - kind: Rule
      match: Host(`shop.example`)
      services: [{ name: web, port: 80 }]
