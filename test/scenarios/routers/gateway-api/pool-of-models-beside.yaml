scenario: an HTTPRoute whose other rule leads to an InferencePool, which has no port
source: https://github.com/volcano-sh/kthena/issues/1473
# Without users: those of the sandbox call every rule, and it plays only Services with pods.
base: [deployment, service, httproute]
ends: promoted completed
---
kind: HTTPRoute
spec:
  rules:
    - backendRefs: [{ name: web, port: 80 }]
    - matches: [{ path: { type: PathPrefix, value: /v1 } }]
      backendRefs: [{ group: inference.networking.k8s.io, kind: InferencePool, name: models }]
