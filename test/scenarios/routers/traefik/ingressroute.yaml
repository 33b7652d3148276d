scenario: an IngressRoute straight to the Service is found and split
source: k3s, whose Traefik has its own kinds
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
shows: ['ingressroute/web', 'allowEmptyServices']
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
spec: { entryPoints: [websecure], routes: [{ kind: Rule, match: "Host(`web.example`)", services: [{ name: web, port: 80 }] }] }
