scenario: a bad version behind a VirtualService with ten retries is rolled back by its pods' own metrics
source: https://github.com/fluxcd/flagger/issues/69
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
  http:
    - headers:
        request:
          add: { x-envoy-max-retries: "10", x-envoy-retry-on: "gateway-error,connect-failure,refused-stream" }
      retries: { attempts: 10, retryOn: 5xx }
      route: [ { destination: { host: web } } ]
