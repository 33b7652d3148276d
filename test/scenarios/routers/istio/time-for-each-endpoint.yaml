scenario: a VirtualService with a time limit for each endpoint, for the gateway and the mesh
source: https://github.com/fluxcd/flagger/issues/673
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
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
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  gateways: [istio-system/istio-ilbgateway, mesh]
  hosts: [web.shop.svc.cluster.local]
  http:
    - match: [{ uri: { exact: /api/fast } }]
      route: [{ destination: { host: web.shop.svc.cluster.local } }]
      timeout: 50ms
      retries: { attempts: 1, perTryTimeout: 20ms, retryOn: "connect-failure,gateway-error" }
    - match: [{ uri: { prefix: /api/ } }]
      route: [{ destination: { host: web.shop.svc.cluster.local } }]
      timeout: 100ms
    - route: [{ destination: { host: web.shop.svc.cluster.local } }]
