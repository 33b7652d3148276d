scenario: a release through an IngressRoute with middlewares from another namespace and a named port is promoted
source: https://github.com/traefik/traefik/issues/11517
base: [deployment, service-numeric-target]
ends: promoted completed
rules: [traefik-empty-services]
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: [ websecure ]
  routes:
    - match: Host(`shop.example`)
      kind: Rule
      middlewares: [ { name: login-errors, namespace: auth }, { name: login, namespace: auth } ]
      services: [ { name: web, port: http } ]
