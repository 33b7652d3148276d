scenario: a bad version is rolled back with steps of 25% behind an Istio gateway in the same namespace
source: https://github.com/fluxcd/flagger/issues/1471
base: [deployment, service-numeric-target, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
  weights: 25, 50, 75, 100
users: virtualservice/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [ shop.example, web ]
  gateways: [ web ]
  http: [ { route: [ { destination: { host: web } } ] } ]
