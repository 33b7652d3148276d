scenario: a VirtualService for every host that sets the forwarded headers
source: https://github.com/fluxcd/flagger/issues/347
base: [deployment-own-registry, service, auto-metrics]
users: virtualservice/web
ends: promoted completed
rules: [preset-auto-selected]
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: web
spec:
  hosts: ["*"]
  gateways: [istio-system/public]
  http:
    - headers: { request: { set: { x-forwarded-proto: https, x-forwarded-port: "443" } } }
      route: [{ destination: { host: web, port: { number: 80 } } }]
