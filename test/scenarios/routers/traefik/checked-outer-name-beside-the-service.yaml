scenario: a TraefikService that shares with a checked ExternalName is split in the rest
source: https://github.com/traefik/traefik/issues/11622
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
shows:
  - traefikservice/web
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
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: outer }
spec: { type: ExternalName, externalName: old.shop.example, ports: [{ port: 443 }] }
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: { name: web }
spec:
  weighted:
    services:
      - { name: web, port: 80, weight: 3 }
      - name: outer
        port: 443
        weight: 1
        scheme: https
        passHostHeader: false
        healthCheck: { path: /health, interval: 5s }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  routes:
    - kind: Rule
      match: Host(`shop.example`)
      services: [{ name: web, kind: TraefikService }]
