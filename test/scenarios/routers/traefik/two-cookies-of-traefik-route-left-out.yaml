scenario: route discovery finds a TraefikService with sticky cookies for both the version and the pod
source: https://github.com/traefik/traefik/issues/7767
base: [deployment-own-registry, service]
ends: promoted completed
rules: [route-version-affinity, traefik-empty-services]
shows:
- traefikservice/web
- cookie
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: {name: web}
spec:
  weighted:
    sticky:
      cookie: {name: outer}
    services:
    - name: web
      kind: Service
      port: 80
      weight: 1
      sticky:
        cookie: {name: inner}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: web}
spec:
  routes:
  - kind: Rule
    match: Host(`shop.example`) && PathPrefix(`/app`)
    services:
    - {name: web, kind: TraefikService}
