scenario: a bucket as Prometheus 3 writes it is refused where the store has it as Prometheus 2 did
source: https://github.com/kubernetes-sigs/kubernetes-mixin/issues/1005
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: answered within a second
      query: |
        sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}", le="1.0"}[{{window}}]))
          / sum(rate(http_request_duration_seconds_count{pod=~"{{pods}}"}[{{window}}]))
      min: 0.95
users: httproute/web
ends: rejected metric-not-found
shows:
  - 'le="1"'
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
