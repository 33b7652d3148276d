scenario: a VirtualService for the gateway with a rewrite, and one for calls inside the mesh
source: https://github.com/argoproj/argo-rollouts/issues/1349
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: |
    virtualservice/web-public
    virtualservice/web-internal
  metrics: |
    - preset: auto
users: virtualservice/web-public
ends: promoted completed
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web-public }
spec:
  hosts: [shop.example.com]
  gateways: [web]
  http:
    - match: [{ uri: { prefix: /shop/ } }]
      rewrite: { uri: / }
      route: [{ destination: { host: web, port: { number: 80 } } }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web-internal }
spec:
  hosts: [web]
  gateways: [mesh]
  http:
    - route: [{ destination: { host: web } }]
