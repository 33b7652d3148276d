scenario: a TraefikService shared with a health-checked ExternalName Service is split within stable's share
source: https://github.com/traefik/traefik/issues/11622
base: [deployment, service]
ends: promoted completed
rules: [route-weights-scaled, traefik-empty-services]
shows:
  - traefikservice/web
---
apiVersion: v1
kind: Service
metadata: { name: outer }
spec: { type: ExternalName, externalName: old.shop.example, ports: [{ port: 443 }] }
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: { name: web }
spec:
  weighted:
    services:
      - { name: web, port: 80, weight: 3 }
      - name: outer
        port: 443
        weight: 1
        scheme: https
        passHostHeader: false
        healthCheck: { path: /health, interval: 5s }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  routes:
    - kind: Rule
      match: Host(`shop.example`)
      services: [{ name: web, kind: TraefikService }]
