scenario: a VirtualService that answers robots.txt by itself
source: https://github.com/istio/istio/pull/39776
base: [deployment, service, auto-metrics]
users: virtualservice/web
ends: promoted completed
rules: [preset-auto-selected]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [shop.example]
  gateways: [istio-system/public]
  http:
    - match: [{ uri: { exact: /robots.txt } }]
      directResponse: { status: 200, body: { string: "User-agent: *" } }
    - route:
        - destination: { host: web, port: { number: 80 } }
