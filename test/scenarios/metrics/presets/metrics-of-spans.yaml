scenario: a bad version is rolled back by span metrics with an error status that stable has never had
source: https://github.com/jaegertracing/jaeger/issues/4400
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      requests: calls_total{k8s_pod_name=~"{{pods}}", span_kind="SPAN_KIND_SERVER"}
      failures: calls_total{k8s_pod_name=~"{{pods}}", span_kind="SPAN_KIND_SERVER", status_code="STATUS_CODE_ERROR"}
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "calls_total" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds.*", action: drop }
  - { source_labels: [pod], target_label: k8s_pod_name }
  - { target_label: span_kind, replacement: "SPAN_KIND_SERVER" }
  - { target_label: status_code, replacement: "STATUS_CODE_UNSET" }
  - { source_labels: [code], regex: "5..", target_label: status_code, replacement: "STATUS_CODE_ERROR" }
  - { regex: "pod|namespace|kubernetes_.*|pod_template_hash|app|version|code|status", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [selector-unknown-value]
