scenario: a bad version is rolled back on three VirtualServices, each with its own gateway and prefix
source: https://github.com/fluxcd/flagger/issues/1632
base: [deployment-own-registry, service, auto-metrics]
with:
  image: registry.example/web:2-bad50
  route: |
    virtualservice/web
    virtualservice/partners
    virtualservice/office
users: virtualservice/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: web
spec:
  hosts: [web.example]
  gateways: [istio-system/web]
  http:
    - match: [{ uri: { prefix: / } }]
      route: [{ destination: { host: web } }]
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: partners
spec:
  hosts: [partners.example]
  gateways: [istio-system/partners]
  http:
    - match: [{ uri: { prefix: /apps/web } }]
      route: [{ destination: { host: web } }]
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: office
spec:
  hosts: [office.example]
  gateways: [istio-system/office]
  http:
    - match: [{ uri: { prefix: /web } }]
      route: [{ destination: { host: web } }]
