apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: checkout }
spec:
  parentRefs: [{ name: web, namespace: canary-e2e }]
  hostnames: ["${namespace}.test"]
  rules:
    - backendRefs: [{ name: checkout, port: 80 }]
