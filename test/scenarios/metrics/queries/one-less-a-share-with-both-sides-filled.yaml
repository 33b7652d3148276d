scenario: a success rate whose both sides are filled and clamped finds a bad version
source: https://github.com/kumahq/kuma/pull/16493
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: success
      query: |
        1 - ((sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}[5m])) or vector(0)) / clamp_min(sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[5m])) or vector(0), 1))
      min: 0.99
users: httproute/web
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
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [ { name: web } ], rules: [ { backendRefs: [ { name: web, port: 80 } ] } ] }
