scenario: a release through a gateway and mesh VirtualService with CORS, retries and a timeout is promoted
source: https://github.com/fluxcd/flagger/issues/58
base: [deployment, service]
users: virtualservice/web
ends: promoted completed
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
