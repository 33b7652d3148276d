scenario: a slow version of an app with Vert.x is found by the usual preset
source: https://github.com/vert-x3/vertx-micrometer-metrics/pull/42
with:
  image: ghcr.io/acme/web:2-slow
  deployment: web
  metrics: |
    - preset: auto
  interval: 20s
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_requests_total
    target_label: __name__
    replacement: vertx_http_server_requests_total
  - source_labels:
      - __name__
    regex: http_request_duration_seconds_(.*)
    target_label: __name__
    replacement: vertx_http_server_response_time_seconds_$1
  - regex: status
    action: labeldrop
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
