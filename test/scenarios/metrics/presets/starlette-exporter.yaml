scenario: "`preset: auto` rolls back a bad version by the counter of starlette_exporter"
source: https://github.com/stephenhillier/starlette_exporter/pull/1
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: starlette_request_duration_seconds_$1 }
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: starlette_requests_total }
  - { source_labels: [code], target_label: status_code }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
