scenario: a release through a VirtualService with a mutual TLS DestinationRule without subsets is promoted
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
