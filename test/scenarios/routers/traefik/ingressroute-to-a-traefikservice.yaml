scenario: a TraefikService is found behind the IngressRoute that leads to it, and beside one that does not
source: a workflow without `route`, written when IngressRoutes were not split
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
shows: ['traefikservice/web', "IngressRoute office leads to stable's pods too"]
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
kind: TraefikService
metadata: { name: web }
spec: { weighted: { services: [{ name: web, port: 80 }] } }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec: { entryPoints: [websecure], routes: [{ kind: Rule, match: "Host(`web.example`)", services: [{ kind: TraefikService, name: web }] }] }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: office }
spec: { entryPoints: [office], routes: [{ kind: Rule, match: "Host(`web.office`)", services: [{ name: web, port: 80 }] }] }
