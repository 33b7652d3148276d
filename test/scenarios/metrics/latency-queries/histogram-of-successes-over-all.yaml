scenario: a bad version goes back where no series has a status and only successes are timed
source: https://github.com/fabric8-services/fabric8-wit/pull/1903
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: successes
      query: |
        sum(rate(web_request_successful_duration_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])) / sum(rate(web_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m]))
      min: 0.99
relabel:
  - { source_labels: [__name__, code], regex: "http_request_duration_seconds_.*;5..", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "web_request_successful_duration_seconds_$1" }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "web_requests_total" }
  - { source_labels: [code], regex: "2..", target_label: entity, replacement: cart }
  - { source_labels: [code], regex: "5..", target_label: entity, replacement: order }
  - { regex: "code|status", action: labeldrop }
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
