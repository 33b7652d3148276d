scenario: a bad version of an app whose only histogram ends in the letter of its unit is found by the usual preset
source: https://github.com/open-telemetry/opentelemetry-dotnet/issues/4424
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_requests_total
    action: drop
  - source_labels:
      - __name__
    regex: http_request_duration_seconds_(.*)
    target_label: __name__
    replacement: request_duration_s_$1
  - source_labels:
      - code
    target_label: status_code
  - regex: code|status
    action: labeldrop
ends: rolled-back metric-failed
hides:
  - it has no histogram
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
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
