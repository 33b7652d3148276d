scenario: route discovery finds a TraefikService behind its IngressRoute, and warns about an IngressRoute that bypasses it
source: a workflow without `route`, written when IngressRoutes were not split
base: [deployment, service]
ends: promoted completed
rules: [bypass-route, traefik-empty-services]
shows: [traefikservice/web, IngressRoute office]
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: { name: web }
spec: { weighted: { services: [{ name: web, port: 80 }] } }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec: { entryPoints: [websecure], routes: [{ kind: Rule, match: "Host(`web.example`)", services: [{ kind: TraefikService, name: web }] }] }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: office }
spec: { entryPoints: [office], routes: [{ kind: Rule, match: "Host(`web.office`)", services: [{ name: web, port: 80 }] }] }
