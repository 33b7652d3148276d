scenario: a bad version is rolled back when its DestinationRule distributes traffic by zone without a `simple` balancer
source: https://github.com/fluxcd/flagger/issues/1706
base: [deployment, service-numeric-target, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: virtualservice/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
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
kind: DestinationRule
metadata: { name: web }
spec:
  host: web
  trafficPolicy:
    loadBalancer:
      localityLbSetting: { enabled: true, distribute: [ { from: eu/a/*, to: { eu/a/*: 80, eu/b/*: 20 } } ] }
    outlierDetection: { consecutive5xxErrors: 5, interval: 10s }
