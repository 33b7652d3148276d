scenario: a bad version is rolled back by OpenTelemetry's `error_type` label, which only failures have
source: https://opentelemetry.io/docs/specs/semconv/http/http-metrics/
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: http_server_request_duration_seconds_count{pod=~"{{pods}}"}
      failures: http_server_request_duration_seconds_count{pod=~"{{pods}}", error_type!=""}
relabel:
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: http_server_request_duration_seconds_$1 }
  - { source_labels: [code], regex: (5..), target_label: error_type }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [selector-unknown-label]
