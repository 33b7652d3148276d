scenario: "a bad version is found by a separate counter of errors that stable has never raised"
source: https://github.com/vllm-project/semantic-router/pull/156
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: llm_model_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: llm_request_errors_total{namespace="{{namespace}}", pod=~"{{pods}}"}
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "llm_model_requests_total" }
  - { source_labels: [__name__, code], regex: "http_request_duration_seconds_count;5..", target_label: __name__, replacement: "llm_request_errors_total" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds.*", action: drop }
  - { source_labels: [__name__], regex: "llm_request_errors_total", target_label: reason, replacement: "upstream_5xx" }
  - { target_label: model, replacement: "small" }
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
