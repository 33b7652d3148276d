scenario: a release through an HTTPRoute whose first rule has no backend, because of a stray dash, is promoted
source: https://github.com/traefik/traefik/pull/10630
base: [deployment, service, httproute]
ends: promoted completed
---
kind: HTTPRoute
spec:
  rules:
    - { matches: [{ path: { type: Exact, value: /bar } }] }
    - backendRefs: [{ group: "", kind: Service, name: web, port: 80, weight: 1 }]
      matches: [{ path: { type: PathPrefix, value: / } }]
