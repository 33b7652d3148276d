scenario: a route with one dash too many, so that its first rule has no backend, is released by the second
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
