scenario: a release through a GRPCRoute to a headless Service is promoted
source: https://github.com/fluxcd/flagger/pull/1755
with:
  image: ghcr.io/acme/users:2
  deployment: users
users: grpcroute/users
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: users }
spec:
  replicas: 2
  selector: { matchLabels: { app: users } }
  template:
    metadata: { labels: { app: users } }
    spec:
      containers: [{ name: users, image: "ghcr.io/acme/users:1", ports: [{ name: grpc, containerPort: 9000 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: users }
spec: { clusterIP: None, selector: { app: users }, ports: [{ name: grpc, port: 9000, targetPort: grpc }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: { name: users }
spec:
  parentRefs: [{ name: web }]
  rules:
    - { matches: [{ method: { service: com.example.Users } }], backendRefs: [{ name: users, port: 9000 }] }
