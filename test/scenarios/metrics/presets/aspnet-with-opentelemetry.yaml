scenario: a bad version of an app with .NET 8 and its own meters is found by the usual preset
source: https://github.com/planetarium/NineChronicles.Headless/pull/2504
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: http_requests_total, action: drop }
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: http_server_request_duration_seconds_$1 }
  - { source_labels: [code], target_label: http_response_status_code }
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
