scenario: a release through an HTTPS IngressRoute is promoted when a second IngressRoute only redirects to it
source: https://github.com/traefik/traefik/issues/7223
base: [deployment, service]
with:
  route: ingressroute/web-secure
ends: promoted completed
rules: [bypass-route, traefik-empty-services]
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web-secure }
spec: { entryPoints: [websecure], routes: [{ match: Host(`web.example.com`), kind: Rule, services: [{ name: web, port: 80 }] }] }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec: { entryPoints: [web], routes: [{ match: Host(`web.example.com`), kind: Rule, middlewares: [{ name: redirect-https }], services: [{ name: web, port: 80 }] }] }
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: { name: redirect-https }
spec: { redirectScheme: { scheme: https, permanent: true } }
