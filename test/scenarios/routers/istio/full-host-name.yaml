scenario: a release through a VirtualService with FQDN hosts is promoted when the Service has debug and metrics ports
source: https://github.com/fluxcd/flagger/issues/434
base: [deployment, auto-metrics]
users: virtualservice/web
ends: promoted completed
rules: [preset-auto-selected]
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }, { name: debug, containerPort: 8000 }, { name: monitoring, containerPort: 9090 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 8080, targetPort: 8080 }, { name: debug, port: 8000, targetPort: 8000 }, { name: monitoring, port: 9090, targetPort: 9090 }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [shop.example.com, web]
  gateways: [istio-system/public, mesh]
  http:
    - match: [{ uri: { prefix: /api/web } }, { uri: { prefix: /web } }]
      corsPolicy: { allowOrigins: [{ exact: "https://shop.example.com" }], allowMethods: [GET, POST] }
      route: [{ destination: { host: web.shop.svc.cluster.local, port: { number: 8080 } } }]
