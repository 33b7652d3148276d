scenario: "a share of one bucket over all buckets, grouped by the bound, is always 1: it is refused"
source: https://github.com/iter8-tools/iter8/issues/127
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: fast enough
      query: |
        sum(increase(http_request_duration_seconds_bucket{le="0.5", pod=~"{{pods}}"}[1m])) by (namespace, le)
        / sum(increase(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[1m])) by (namespace, le)
      min: 0.95
users: httproute/web
ends: rejected invalid-config
shows:
  - _count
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
