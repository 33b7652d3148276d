scenario: an IngressRoute with a per-pod sticky cookie is rejected, and the error suggests `weighted.sticky.cookie`
source: the Sticky sessions page of Traefik's documentation
base: [deployment, service]
with:
  route: ingressroute/web
ends: rejected route-unsupported
rules: [traefik-pod-affinity, traefik-empty-services]
shows: [sticky.cookie, weighted.sticky.cookie, "allow: IngressRoute/web"]
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec: { routes: [{ kind: Rule, match: "Host(`web.example`)", services: [{ name: web, port: 80, sticky: { cookie: { httpOnly: true } } }] }] }
