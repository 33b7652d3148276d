scenario: a release through an IngressRoute with weighted same-named Services in two namespaces is promoted
source: https://github.com/traefik/traefik/issues/7223
base: [deployment, service]
ends: promoted completed
rules: [route-weights-scaled, traefik-empty-services]
shows: ["ingressroute/web"]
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
