scenario: "a bad version is found by counters with colons in their names and a comparison that only removes NaN"
source: https://github.com/opendatahub-io/models-as-a-service/pull/854
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - name: answers
      query: |
        ((sum(rate(vllm:request_success_total{namespace="{{namespace}}", pod=~"{{pods}}"}[2m]))
          / sum(rate(vllm:e2e_request_latency_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}"}[2m]))) >= 0) OR vector(1)
      min: 0.98
relabel:
  - { source_labels: [__name__, code], regex: "http_requests_total;5..", action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "vllm:request_success_total" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "vllm:e2e_request_latency_seconds_$1" }
  - { source_labels: [code], target_label: finished_reason }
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
