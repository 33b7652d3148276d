scenario: "`preset: auto` rolls back a bad version whose only histogram has a one-letter unit suffix"
source: https://github.com/open-telemetry/opentelemetry-dotnet/issues/4424
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_requests_total
    action: drop
  - source_labels:
      - __name__
    regex: http_request_duration_seconds_(.*)
    target_label: __name__
    replacement: request_duration_s_$1
  - source_labels:
      - code
    target_label: status_code
  - regex: code|status
    action: labeldrop
ends: rolled-back metric-failed
rules: [preset-auto-selected]
