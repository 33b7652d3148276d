scenario: "`preview` works on an HTTPRoute with a separate rule for each of three paths"
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/issues/207
base: [deployment, service, httproute, auto-metrics]
with:
  preview: header x-tester=yes
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
shows: [x-tester]
---
kind: HTTPRoute
spec:
  rules:
    - matches: [{ path: { type: PathPrefix, value: /cart } }]
      backendRefs: [{ name: web, port: 80 }]
    - matches: [{ path: { type: PathPrefix, value: /orders } }]
      backendRefs: [{ name: web, port: 80 }]
    - matches: [{ path: { type: PathPrefix, value: / } }]
      backendRefs: [{ name: web, port: 80 }]
