scenario: a Service with an HTTP port and a gRPC port is promoted through both of its routes
source: https://github.com/fluxcd/flagger/issues/1087
base: [auto-metrics]
with:
  image: ghcr.io/acme/maps:2
  deployment: maps
  route: |
    httproute/maps
    grpcroute/maps
users: httproute/maps
ends: promoted completed
rules: [preset-auto-selected, preset-one-protocol]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: maps }
spec:
  replicas: 2
  selector: { matchLabels: { app: maps } }
  template:
    metadata: { labels: { app: maps } }
    spec:
      containers: [{ name: maps, image: "ghcr.io/acme/maps:1", ports: [{ name: http, containerPort: 8080 }, { name: grpc, containerPort: 9000 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: maps }
spec: { selector: { app: maps }, ports: [{ name: http, port: 80, targetPort: http }, { name: grpc, port: 9000, targetPort: grpc }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: maps }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: maps, port: 80 }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: { name: maps }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: maps, port: 9000 }]
