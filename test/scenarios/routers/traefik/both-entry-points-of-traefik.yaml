scenario: one IngressRoute per entry point is rejected as ambiguous without `route`, and the error lists both
source: https://github.com/traefik/traefik/issues/7223
base: [deployment, service]
ends: rejected ambiguous-route
rules: [route-ambiguous]
shows: [ingressroute/web-secure, "route: |"]
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web-secure }
spec: { entryPoints: [websecure], routes: [{ match: Host(`web.example.com`), kind: Rule, services: [{ name: web, port: 80 }] }] }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec: { entryPoints: [web], routes: [{ match: Host(`web.example.com`), kind: Rule, services: [{ name: web, port: 80 }] }] }
