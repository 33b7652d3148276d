scenario: a VirtualService, and a DestinationRule for mutual TLS without subsets
source: istio.io, Traffic management
base: [deployment, service]
ends: promoted completed
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: web }
spec: { host: web.shop.svc.cluster.local, trafficPolicy: { tls: { mode: ISTIO_MUTUAL } } }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [web.example], gateways: [istio-system/public], http: [{ route: [{ destination: { host: web.shop.svc.cluster.local, port: { number: 80 } } }] }] }
