scenario: "an app in Go that counts only the scrapes of its metrics is not judged by them"
source: https://github.com/livekit/livekit/issues/3652
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [code], regex: "5..", action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "promhttp_metric_handler_requests_total" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds.*", action: drop }
  - { regex: "status", action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
hides: ["requests: promhttp_metric_handler_requests_total"]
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
