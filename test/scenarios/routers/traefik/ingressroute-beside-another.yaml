scenario: route discovery prefers an HTTPRoute to an IngressRoute, which gets a warning that it bypasses the split
source: Traefik with its Gateway API provider, and an IngressRoute for the office
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
rules: [bypass-route]
shows: [IngressRoute office]
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: office }
spec: { entryPoints: [office], routes: [{ kind: Rule, match: "Host(`web.office`)", services: [{ name: web, port: 80 }] }] }
