scenario: a bad version is rolled back by a separate error counter that has no series for stable
source: https://github.com/vllm-project/semantic-router/pull/156
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      requests: llm_model_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: llm_request_errors_total{namespace="{{namespace}}", pod=~"{{pods}}"}
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "llm_model_requests_total" }
  - { source_labels: [__name__, code], regex: "http_request_duration_seconds_count;5..", target_label: __name__, replacement: "llm_request_errors_total" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds.*", action: drop }
  - { source_labels: [__name__], regex: "llm_request_errors_total", target_label: reason, replacement: "upstream_5xx" }
  # Series that differ only in their status would collide, so each status becomes a model.
  - { source_labels: [code], target_label: model, replacement: "model-$1" }
  - { regex: "code|status", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [selector-unknown-metric]
