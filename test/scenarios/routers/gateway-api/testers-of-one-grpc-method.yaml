scenario: a GRPCRoute that matches a method and a service gives testers the new version first
source: https://github.com/fluxcd/flagger/issues/1935
with:
  image: ghcr.io/acme/web:2
  deployment: web
  preview: header x-tester=yes
users: grpcroute/web
ends: promoted completed
shows:
  - x-tester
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
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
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
