scenario: route discovery finds a weighted TraefikService behind a mirroring one
source: https://github.com/traefik/traefik/issues/5242
base: [deployment, service]
ends: promoted completed
rules: [traefik-empty-services]
shows: ["traefikservice/web"]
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
        - { name: web-mirrored, kind: TraefikService }
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: { name: web-mirrored }
spec:
  mirroring:
    name: web
    kind: TraefikService
    mirrors: [{ name: recorder, port: 80, percent: 10 }]
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: { name: web }
spec:
  weighted:
    services: [{ name: web, port: 80, weight: 1 }]
