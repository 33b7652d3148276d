scenario: the preset otel names the label in which an early .NET has the status
source: https://github.com/JamesNK/aspnetcore-grafana/issues/4
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - preset: otel
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "http_server_request_duration_seconds_$1" }
  - { source_labels: [code], target_label: status_code }
  - { regex: "code|status", action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
shows: ['status_code (200)']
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
