scenario: a bad version of an app with FastAPI, which counts by classes of codes, is found by the usual preset
source: https://github.com/onyx-dot-app/onyx/pull/8503
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: http_requests_total }
  - { source_labels: [code], target_label: status }
  - { source_labels: [status], regex: "(.).*", target_label: status, replacement: $1xx }
  - { regex: code, action: labeldrop }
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
