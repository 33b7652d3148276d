scenario: a bad version is found by the counter of http4s, which knows only classes of codes
source: https://github.com/http4s/http4s/pull/1684
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "org_http4s_server_request_count_total" }
  - { source_labels: [code], regex: "(.)..", target_label: status, replacement: "$1xx" }
  - { regex: "code", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
shows: ["org_http4s_server_request_count_total"]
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
