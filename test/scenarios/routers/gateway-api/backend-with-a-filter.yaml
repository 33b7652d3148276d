scenario: a release through a fully specified backendRef with its own filter is promoted
source: https://github.com/Kong/kong-operator/issues/3079
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
kind: HTTPRoute
spec:
  rules:
    - backendRefs:
        - { group: "", kind: Service, name: web, namespace: shop, port: 80, weight: 1, filters: [{ type: RequestHeaderModifier, requestHeaderModifier: { set: [{ name: x-backend, value: web }] } }] }
