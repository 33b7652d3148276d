scenario: a bad version is found where one label has the status of the span and another the HTTP code
source: hertz-contrib/obs-opentelemetry, its sample of metrics
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "http_server_request_count_total" }
  - { source_labels: [code], target_label: http_status_code }
  - { target_label: status_code, replacement: Unset }
  - { source_labels: [code], regex: "5..", target_label: status_code, replacement: Error }
  - { regex: "code|status", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
shows: ["http_server_request_count_total"]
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
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
