scenario: an HTTPRoute in `route` that points to another Service is rejected
source: docs/routers/gateway-api.md
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  route: httproute/shop
users: httproute/web
ends: rejected route-not-found
rules: [route-no-stable-backend, bypass-route, preset-auto-selected]
shows: [HTTPRoute shop/shop, "`backendRefs`", "`route`"]
---
apiVersion: v1
kind: Service
metadata: { name: shop }
spec: { selector: { app: shop }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: shop }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: shop, port: 80 }] }]
