scenario: a route that leads to another Service
source: docs/routers/gateway-api.md
with:
  image: registry.example/web:2
  deployment: web
  route: httproute/shop
  metrics: |
    - preset: auto
users: httproute/web
ends: rejected route-not-found
shows:
  - "HTTPRoute shop/shop has no rule that leads to Service web: it leads to shop → If it is the right route, name Service web in the `backendRefs` of a rule. Else leave `route` out"
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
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
