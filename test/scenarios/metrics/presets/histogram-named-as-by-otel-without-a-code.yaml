scenario: a counter with the code finds a bad version, although a histogram without it has the name of OpenTelemetry
source: https://pkg.go.dev/github.com/jitsi/prometheus-stats
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__, code], regex: 'http_request_duration_seconds.*;5..', action: drop }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds.*', target_label: code, replacement: '' }
  - { source_labels: [__name__], regex: 'http_requests_total', target_label: __name__, replacement: 'http_server_requests_total' }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'http_server_request_duration_seconds$1' }
  - { regex: 'status', action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
shows: ["http_server_requests_total"]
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
