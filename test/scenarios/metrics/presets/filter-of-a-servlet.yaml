scenario: the counter of statuses that a servlet filter keeps beside its histogram finds a bad version
source: https://github.com/prometheus/client_java/pull/560
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__, code], regex: 'http_request_duration_seconds.*;5..', action: drop }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds.*', target_label: status, replacement: '' }
  - { source_labels: [__name__], regex: 'http_requests_total', target_label: __name__, replacement: 'http_request_status_total' }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'http_request$1' }
  - { regex: 'code', action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
shows: ["http_request_status"]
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
