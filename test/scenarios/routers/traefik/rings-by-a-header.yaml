scenario: a release through an IngressRoute that strips a prefix and sends some users elsewhere by header is promoted
source: https://github.com/microsoft/bedrock/issues/823
base: [deployment, service]
ends: promoted completed
rules: [traefik-empty-services]
shows: [ingressroute/web]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-dev }
spec:
  replicas: 1
  selector: { matchLabels: { app: web-dev } }
  template:
    metadata:
      labels: { app: web-dev }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:dev
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web-dev }
spec:
  selector: { app: web-dev }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: { name: strip }
spec:
  stripPrefix: { prefixes: [/shop] }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: [websecure]
  routes:
    - kind: Rule
      match: PathPrefix(`/shop`) && Header(`Ring`, `dev`)
      middlewares: [{ name: strip }]
      services: [{ name: web-dev, port: 80 }]
    - kind: Rule
      match: PathPrefix(`/shop`)
      middlewares: [{ name: strip }]
      services: [{ name: web, port: 80 }]
