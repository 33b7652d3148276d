scenario: "a percentile of a timer that publishes no buckets is refused with the series that is missing"
source: https://github.com/quarkusio/registry.quarkus.io/issues/195
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - preset: auto
    - name: p95
      query: |
        histogram_quantile(0.95, sum by (le) (rate(http_server_requests_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}])))
      max: 0.3
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "http_server_requests_seconds_$1" }
  - { regex: "code", action: labeldrop }
  - { source_labels: [__name__], regex: ".*_bucket", action: drop }
users: httproute/web
ends: rejected metric-not-found
shows: ["http_server_requests_seconds_bucket"]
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
