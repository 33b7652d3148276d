scenario: a TraefikService with two unweighted Services for the same pods gets a warning that one of them is not split
source: https://github.com/argoproj/argo-rollouts/issues/2051
base: [deployment]
with:
  service: web-stable
  route: traefikservice/web
ends: promoted completed
rules: [bypass-service, route-weights-scaled, traefik-empty-services]
shows:
  - web-preview
---
apiVersion: v1
kind: Service
metadata: { name: web-stable }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: web-preview }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: { name: web }
spec:
  weighted: { services: [{ name: web-stable, port: 80 }, { name: web-preview, port: 80 }] }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: []
  routes:
    - kind: Rule
      match: Host(`shop.example`)
      services: [{ name: web, kind: TraefikService }]
