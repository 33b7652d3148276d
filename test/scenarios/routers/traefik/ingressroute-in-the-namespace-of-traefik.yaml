scenario: an IngressRoute in Traefik's own namespace is rejected, with a hint about namespaces
source: https://github.com/traefik/traefik/issues/5748
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: ingressroute/web
ends: rejected route-not-found
rules: [route-missing]
shows: [namespace]
---
apiVersion: v1
kind: Namespace
metadata: { name: traefik }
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
metadata: { name: web, namespace: traefik }
spec:
  entryPoints: [ websecure ]
  routes:
    - match: PathPrefix(`/shop`)
      kind: Rule
      services: [ { name: web, port: 80, namespace: shop } ]
