scenario: a release through an IngressRoute with `nativeLB` is promoted
source: https://github.com/traefik/traefik/issues/10332
base: [deployment, service-numeric-target]
ends: promoted completed
---
kind: Deployment
spec:
  template:
    metadata: { annotations: { linkerd.io/inject: enabled } }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: [ websecure ]
  routes:
    - match: Host(`shop.example`)
      kind: Rule
      services: [ { name: web, port: 80, nativeLB: true } ]
