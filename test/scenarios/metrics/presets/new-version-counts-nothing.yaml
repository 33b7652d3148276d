scenario: "a new version that lost its request metrics with an update of its framework is not promoted"
source: https://github.com/micrometer-metrics/micrometer/issues/3726
with:
  image: registry.example/web:2
  deployment: web
  no-data-timeout: "30s"
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "http_server_requests_seconds_$1" }
  - { regex: "code", action: labeldrop }
  - { source_labels: [version], regex: "2", action: drop }
users: httproute/web
ends: rolled-back metric-no-data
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
