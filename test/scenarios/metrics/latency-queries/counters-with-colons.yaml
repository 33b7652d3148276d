scenario: a bad version is rolled back by a query with colons in its metric names and `>= 0` to drop NaN
source: https://github.com/opendatahub-io/models-as-a-service/pull/854
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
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
