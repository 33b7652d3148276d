scenario: a site that Caddy serves is given the lines that judge by its counter
source: https://github.com/caddyserver/caddy/pull/3709
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "caddy_http_request_duration_seconds_$1" }
  - { target_label: handler, replacement: "file_server" }
  - { target_label: server, replacement: "srv0" }
  - { regex: "status", action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
shows: ['requests: caddy_http_request_duration_seconds_count{']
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
