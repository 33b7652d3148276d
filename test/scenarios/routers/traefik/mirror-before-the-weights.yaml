scenario: a weighted TraefikService is found behind one that mirrors its requests
source: https://github.com/traefik/traefik/issues/5242
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
shows: ["traefikservice/web"]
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
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: [websecure]
  routes:
    - kind: Rule
      match: Host(`web.example`)
      services:
        - { name: web-mirrored, kind: TraefikService }
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: { name: web-mirrored }
spec:
  mirroring:
    name: web
    kind: TraefikService
    mirrors: [{ name: recorder, port: 80, percent: 10 }]
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: { name: web }
spec:
  weighted:
    services: [{ name: web, port: 80, weight: 1 }]
