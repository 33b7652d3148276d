scenario: three VirtualServices for one Service are rejected as ambiguous, and the error lists them
source: https://github.com/argoproj/argo-rollouts/issues/1100
base: [deployment, service-numeric-target]
users: virtualservice/web
ends: rejected ambiguous-route
rules: [route-ambiguous]
shows: [virtualservice/web-partner, virtualservice/web-mesh]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [ shop.example ]
  gateways: [ istio-system/public ]
  http: [ { route: [ { destination: { host: web } } ] } ]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web-partner }
spec:
  hosts: [ partner.example ]
  gateways: [ istio-system/public ]
  http: [ { route: [ { destination: { host: web } } ] } ]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web-mesh }
spec: { hosts: [ web ], http: [ { route: [ { destination: { host: web } } ] } ] }
