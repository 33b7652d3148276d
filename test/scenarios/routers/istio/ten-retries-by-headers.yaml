scenario: a bad version behind a rule that retries ten times is found by what the pods count
source: https://github.com/fluxcd/flagger/issues/69
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
users: virtualservice/web
ends: rolled-back metric-failed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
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
