scenario: two HTTPRoutes for one Service, listed on one line in `route`, are split together
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/issues/33
base: [deployment, service]
with:
  route: httproute/first, httproute/second
users: httproute/first
ends: promoted completed
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: first }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: second }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
