scenario: an IngressRoute that points directly to the Service is discovered and split
source: k3s, whose Traefik has its own kinds
base: [deployment, service]
ends: promoted completed
rules: [traefik-empty-services]
shows: ['ingressroute/web', 'allowEmptyServices']
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec: { entryPoints: [websecure], routes: [{ kind: Rule, match: "Host(`web.example`)", services: [{ name: web, port: 80 }] }] }
