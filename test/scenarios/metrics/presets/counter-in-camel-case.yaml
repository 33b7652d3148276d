scenario: a counter in camel case without an ending is offered with the lines to paste
source: rookie-ninja/rk-docs, docs/user-guide/gf/mid/prom.md
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "rk_prom_resCode" }
  - { source_labels: [code], target_label: resCode }
  - { regex: "code|status", action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
shows: ["rk_prom_resCode", "failures:"]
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
