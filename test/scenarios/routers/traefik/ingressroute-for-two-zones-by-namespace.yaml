scenario: a release through an IngressRoute with unweighted same-named Services in two namespaces is promoted
source: https://github.com/traefik/traefik/issues/10495
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: ingressroute/web
ends: promoted completed
rules: [route-weights-scaled, traefik-empty-services]
---
apiVersion: v1
kind: Namespace
metadata: { name: zone-b }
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
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: zone-b }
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
metadata: { name: web, namespace: zone-b }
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
      services: [ { name: web, port: 80, namespace: zone-b }, { name: web, port: 80, namespace: shop } ]
