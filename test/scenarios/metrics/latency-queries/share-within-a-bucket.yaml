scenario: a good version is promoted by the share that is slower than a bucket
source: https://github.com/slok/sloth/issues/231
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: slow share
      query: |
        1 - (
          sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}", le="0.5"}[{{window}}]))
          /
          (sum(rate(http_request_duration_seconds_count{pod=~"{{pods}}"}[{{window}}]) > 0) or vector(1))
        )
      max: 0.05
      every: 1s
users: httproute/web
ends: promoted completed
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
