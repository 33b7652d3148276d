scenario: an HTTPRoute and a GRPCRoute of Cilium for one port are split together
source: https://github.com/cilium/cilium/issues/43679
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  route: |
    httproute/web
    grpcroute/web
  metrics: |
    - preset: auto
users: httproute/web
ends: rolled-back metric-failed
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
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web, annotations: { sandbox/controller: io.cilium/gateway-controller } }
spec:
  parentRefs: [ { name: web } ]
  hostnames: [ shop.example ]
  rules: [ { backendRefs: [ { name: web, port: 80, group: "", kind: Service, weight: 1 } ] } ]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: { name: web, annotations: { sandbox/controller: io.cilium/gateway-controller } }
spec:
  parentRefs: [ { name: web } ]
  hostnames: [ grpc.shop.example ]
  rules: [ { backendRefs: [ { name: web, port: 80 } ] } ]
