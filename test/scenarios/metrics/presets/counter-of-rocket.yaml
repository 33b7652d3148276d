scenario: the counter of Rocket, which has the prefix of its framework, is offered with the lines to paste
source: https://docs.rs/rocket_prometheus
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "rocket_http_requests_total" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "rocket_http_requests_duration_seconds_$1" }
  - { regex: "code", action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
shows: ["rocket_http_requests_total", "requests:", "failures:"]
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
