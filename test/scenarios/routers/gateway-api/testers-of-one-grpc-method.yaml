scenario: "`preview` works on a GRPCRoute that matches by method and by service"
source: https://github.com/fluxcd/flagger/issues/1935
base: [deployment, service]
with:
  preview: header x-tester=yes
users: grpcroute/web
ends: promoted completed
shows:
  - x-tester
---
kind: Service
spec:
  ports: [{ name: grpc, port: 9000, targetPort: http, appProtocol: kubernetes.io/h2c }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - matches: [{ method: { service: shop.Users, method: Login } }]
      backendRefs: [{ name: web, port: 9000 }]
    - matches: [{ method: { service: shop.Users } }]
      backendRefs: [{ name: web, port: 9000 }]
