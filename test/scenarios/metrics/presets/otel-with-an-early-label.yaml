scenario: "`preset: otel` is rejected for an early .NET status label, and the error names that label"
source: https://github.com/JamesNK/aspnetcore-grafana/issues/4
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - preset: otel
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "http_server_request_duration_seconds_$1" }
  - { source_labels: [code], target_label: status_code }
  - { regex: "code|status", action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
rules: [preset-no-status]
shows: ["status_code (200)"]
