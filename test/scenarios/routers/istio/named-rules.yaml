scenario: a release through a VirtualService with named rules, including a redirect, is promoted
source: https://github.com/argoproj/argo-rollouts/issues/4741
base: [deployment, service]
ends: promoted completed
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [shop.example.com]
  gateways: [web]
  http:
    - name: old-address
      match: [{ uri: { prefix: /old } }]
      redirect: { uri: /new }
    - name: api
      match: [{ uri: { prefix: /api } }]
      timeout: 30s
      retries: { attempts: 3, perTryTimeout: 5s, retryOn: "gateway-error,connect-failure" }
      route: [{ destination: { host: web } }]
    - name: primary
      route: [{ destination: { host: web }, weight: 100 }]
