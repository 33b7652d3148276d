scenario: "`preset: auto` rolls back a bad version of a .NET 8 app with built-in meters"
source: https://github.com/planetarium/NineChronicles.Headless/pull/2504
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_requests_total, action: drop }
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: http_server_request_duration_seconds_$1 }
  - { source_labels: [code], target_label: http_response_status_code }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
