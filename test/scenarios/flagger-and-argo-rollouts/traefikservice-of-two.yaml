scenario: a release through a TraefikService with a second Service at weight 0, left by Argo Rollouts, is promoted
source: https://github.com/argoproj/argo-rollouts/issues/516
base: [deployment, service]
ends: promoted completed
rules: [traefik-empty-services]
shows: [traefikservice/web]
---
apiVersion: v1
kind: Service
metadata: { name: web-preview }
spec: { selector: { app: web-preview }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: { name: web }
spec: { weighted: { services: [{ name: web, port: 80, weight: 100 }, { name: web-preview, port: 80, weight: 0 }] } }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec: { entryPoints: [websecure], routes: [{ kind: Rule, match: "Host(`shop.example`)", services: [{ kind: TraefikService, name: web }] }] }
