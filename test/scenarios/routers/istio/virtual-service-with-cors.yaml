scenario: a VirtualService with CORS, retries and a time limit, for the gateway and the mesh
source: https://github.com/fluxcd/flagger/issues/58
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: virtualservice/web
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
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [web.example.com, web.shop.svc.cluster.local]
  gateways: [istio-system/public, mesh]
  http:
    - match: [{ uri: { prefix: /api } }]
      corsPolicy: { allowOrigins: [{ exact: "https://example.com" }], allowMethods: [GET, POST], allowCredentials: false }
      retries: { attempts: 3, perTryTimeout: 2s, retryOn: "gateway-error,connect-failure" }
      timeout: 10s
      route: [{ destination: { host: web.shop.svc.cluster.local, port: { number: 80 } }, weight: 100 }]
    - route: [{ destination: { host: web } }]
