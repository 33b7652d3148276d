scenario: a bad version is found by the label that OpenTelemetry gives to failures alone
source: https://opentelemetry.io/docs/specs/semconv/http/http-metrics/
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: http_server_request_duration_seconds_count{pod=~"{{pods}}"}
      failures: http_server_request_duration_seconds_count{pod=~"{{pods}}", error_type!=""}
relabel:
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: http_server_request_duration_seconds_$1 }
  - { source_labels: [code], regex: (5..), target_label: error_type }
  - { regex: code|status, action: labeldrop }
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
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
