scenario: a Service with labels of a policy and the version, that have to be on the new one too
source: https://github.com/fluxcd/flagger/issues/1404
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
    metadata: { labels: { app: web, app.kubernetes.io/version: "1", CostCenter: A_100 } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: { app: web, app.kubernetes.io/version: "1", CostCenter: A_100 }
  annotations: { traefik.ingress.kubernetes.io/service.serversscheme: http }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: [web]
  routes:
    - kind: Rule
      match: Host(`shop.example`)
      services: [{ name: web, port: http }]
