scenario: an IngressRoute in the API group that Traefik 3 removed is rejected, and the error names the old and new groups
source: https://github.com/traefik/traefik/issues/7223
base: [deployment, service]
with:
  route: ingressroute/web
ends: rejected route-not-found
rules: [route-group-unsupported]
shows: [traefik.containo.us, traefik.io]
---
apiVersion: traefik.containo.us/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: [websecure]
  routes:
    - kind: Rule
      match: Host(`shop.example`)
      services: [{ name: web, port: 80 }]
