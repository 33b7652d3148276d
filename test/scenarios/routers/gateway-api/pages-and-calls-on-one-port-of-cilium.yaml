scenario: a Cilium HTTPRoute and GRPCRoute for one port are split together, and a bad version is rolled back
source: https://github.com/cilium/cilium/issues/43679
base: [deployment, service-numeric-target, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
  route: |
    httproute/web
    grpcroute/web
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-one-protocol]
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
