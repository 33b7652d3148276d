scenario: a rule that shares requests out between zones, with no simple balancer, goes with a bad version
source: https://github.com/fluxcd/flagger/issues/1706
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
