scenario: "a bad version is found where the status is the end of another label"
source: https://example-a.com/answer/74532062
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: app_interface_statusCode{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: app_interface_statusCode{namespace="{{namespace}}", pod=~"{{pods}}", service=~".*\\.5.."}
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "app_interface_statusCode" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds.*", action: drop }
  - { source_labels: [code], regex: "(.*)", target_label: service, replacement: "cartService.$1" }
  - { regex: "code|status", action: labeldrop }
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
