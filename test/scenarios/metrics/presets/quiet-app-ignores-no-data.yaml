scenario: an app with hardly any traffic is promoted where missing data is to be ignored
source: https://github.com/fluxcd/flagger/issues/1353
with:
  image: registry.example/web:2
  deployment: web
  weights: 5, 10
  interval: 15s
  metrics: |
    - preset: auto
      on-no-data: ignore
rps: 1
users: httproute/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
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
metadata:
  name: web
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
spec:
  parentRefs: [{ name: web }]
  hostnames: [shop.example]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
