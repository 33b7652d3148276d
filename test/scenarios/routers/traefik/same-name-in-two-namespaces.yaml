scenario: an IngressRoute that splits between Services of one name in two namespaces
source: https://github.com/traefik/traefik/issues/7223
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
shows: ["ingressroute/web"]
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
        - { name: web, namespace: shop, port: 80, weight: 3 }
        - { name: web, namespace: shop-old, port: 80, weight: 1 }
