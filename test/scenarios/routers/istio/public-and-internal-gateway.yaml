scenario: VirtualServices for a public and an internal gateway are rejected as ambiguous, and the error lists both
source: https://github.com/istio/istio/issues/16943
base: [deployment, service]
users: virtualservice/web-public
ends: rejected ambiguous-route
rules: [route-ambiguous]
shows: [virtualservice/web-internal, virtualservice/web-public]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web-public }
spec: { hosts: [shop.example.com], gateways: [istio-ingress/public], http: [{ route: [{ destination: { host: web } }] }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web-internal }
spec: { hosts: [shop.corp.example.com], gateways: [istio-ingress/internal], http: [{ route: [{ destination: { host: web } }] }] }
