scenario: a backendRef's host rewrite is copied for the canary, and a bad version is rolled back
source: https://github.com/envoyproxy/gateway/issues/9095
base: [deployment, service-numeric-target, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web, annotations: { sandbox/controller: gateway.envoyproxy.io/gatewayclass-controller } }
spec:
  parentRefs: [ { name: web } ]
  rules:
    - matches: [ { path: { type: Exact, value: /ping } } ]
      backendRefs:
        - { name: web, port: 80, filters: [ { type: URLRewrite, urlRewrite: { hostname: web.internal } } ] }
