scenario: an HTTPRoute to an Envoy Gateway Backend with the Service's name is not used, and the error names the Backend
source: https://github.com/envoyproxy/gateway/issues/4602
with:
  image: ghcr.io/acme/web:2
  deployment: shop-web
ends: rejected route-not-found
rules: [route-none-found]
shows: [Backend shop-web]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop-web }
spec:
  replicas: 2
  selector: { matchLabels: { app: shop-web } }
  template:
    metadata: { labels: { app: shop-web } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: shop-web }
spec: { selector: { app: shop-web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: shop }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ group: gateway.envoyproxy.io, kind: Backend, name: shop-web, port: 80 }]
