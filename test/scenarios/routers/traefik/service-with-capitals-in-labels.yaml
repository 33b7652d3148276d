scenario: a Service with a version label and a capitalised cost centre label is promoted through an IngressRoute
source: https://github.com/fluxcd/flagger/issues/1404
base: [deployment, service]
ends: promoted completed
rules: [traefik-empty-services]
---
kind: Deployment
spec:
  template:
    metadata: { labels: { app.kubernetes.io/version: "1", CostCenter: A_100 } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
kind: Service
metadata:
  labels: { app: web, app.kubernetes.io/version: "1", CostCenter: A_100 }
  annotations: { traefik.ingress.kubernetes.io/service.serversscheme: http }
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
