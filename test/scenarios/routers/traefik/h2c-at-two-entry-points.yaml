scenario: two IngressRoutes to a gRPC server, with and without TLS, are accepted as a list in `route`
source: https://github.com/traefik/traefik/issues/7552
base: [deployment-own-registry, service]
with:
  route: |
    ingressroute/web-tls
    ingressroute/web-plain
ends: promoted completed
rules: [traefik-empty-services]
shows:
- web-tls
- web-plain
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 5000}
---
kind: Service
spec:
  ports:
  - {name: grpc, port: 5000, targetPort: 5000}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: web-tls}
spec:
  entryPoints: [websecure]
  tls: {certResolver: default}
  routes:
  - kind: Rule
    match: Host(`api.example`)
    services:
    - {kind: Service, name: web, port: 5000, scheme: h2c}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: web-plain}
spec:
  entryPoints: [web]
  routes:
  - kind: Rule
    match: Host(`api.example`)
    services:
    - {kind: Service, name: web, port: 5000, scheme: h2c}
