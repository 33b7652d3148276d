scenario: one of two Deployments that differ only in their component label, behind one HTTPRoute, is promoted
source: charts with app.kubernetes.io/component, such as Argo CD's and Grafana's
with:
  image: ghcr.io/acme/api:2
  deployment: shop-api
users: httproute/shop
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop-api }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/instance: shop, app.kubernetes.io/component: api } }
  template:
    metadata: { labels: { app.kubernetes.io/instance: shop, app.kubernetes.io/component: api } }
    spec: { containers: [{ name: api, image: "ghcr.io/acme/api:1", ports: [{ name: http, containerPort: 8080 }] }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop-web }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/instance: shop, app.kubernetes.io/component: web } }
  template:
    metadata: { labels: { app.kubernetes.io/instance: shop, app.kubernetes.io/component: web } }
    spec: { containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }] }
---
apiVersion: v1
kind: Service
metadata: { name: shop-api }
spec: { selector: { app.kubernetes.io/instance: shop, app.kubernetes.io/component: api }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: shop-web }
spec: { selector: { app.kubernetes.io/instance: shop, app.kubernetes.io/component: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: shop }
spec:
  parentRefs: [{ name: web }]
  rules:
    - { matches: [{ path: { type: PathPrefix, value: /api } }], backendRefs: [{ name: shop-api, port: 80 }] }
    - { backendRefs: [{ name: shop-web, port: 80 }] }
