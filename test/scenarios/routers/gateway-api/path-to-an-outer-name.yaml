scenario: an HTTPRoute with a path that leads out of the cluster by an ExternalName
source: https://github.com/fluxcd/flagger/pull/372
# Without users: those of the sandbox call every rule, and it plays only Services with pods.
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
