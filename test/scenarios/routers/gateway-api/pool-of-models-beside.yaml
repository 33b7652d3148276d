scenario: a release through an HTTPRoute whose other rule routes to an InferencePool without a port is promoted
source: https://github.com/volcano-sh/kthena/issues/1473
# `users` is unset, because sandbox traffic calls every rule, and the sandbox only simulates Services that have pods.
base: [deployment, service, httproute]
ends: promoted completed
---
kind: HTTPRoute
spec:
  rules:
    - backendRefs: [{ name: web, port: 80 }]
    - matches: [{ path: { type: PathPrefix, value: /v1 } }]
      backendRefs: [{ group: inference.networking.k8s.io, kind: InferencePool, name: models }]
