scenario: an IngressRoute middleware that sets Linkerd's `l5d-dst-override`, which overrides the weights, is reported
source: https://github.com/fluxcd/flagger/issues/826
base: [deployment, service]
with:
  command: plan
ends: planned planned
rules: [linkerd-override-middleware, traefik-empty-services]
shows: ["l5d-dst-override"]
---
kind: Deployment
spec:
  template:
    metadata:
      annotations: { linkerd.io/inject: enabled }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: [websecure]
  routes:
    - kind: Rule
      match: Host(`web.example`)
      middlewares: [{ name: l5d-header }]
      services:
        - { name: web, port: 80 }
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: { name: l5d-header }
spec:
  headers:
    customRequestHeaders: { l5d-dst-override: "web.shop.svc.cluster.local:80" }
