scenario: a release through an HTTPRoute with another path to an ExternalName Service is promoted
source: https://github.com/fluxcd/flagger/pull/372
# `users` is unset, because sandbox traffic calls every rule, and the sandbox only simulates Services that have pods.
base: [deployment, service]
ends: promoted completed
---
apiVersion: v1
kind: Service
metadata: { name: blog }
spec:
  type: ExternalName
  externalName: blog.example
  ports: [{ port: 443 }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
    - matches: [{ path: { type: PathPrefix, value: /blog } }]
      backendRefs: [{ name: blog, port: 443 }]
