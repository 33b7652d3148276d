scenario: "`preset: auto` rolls back a bad version of a Ktor app that exports only a timer"
source: https://ktor.io/docs/server-metrics-micrometer.html
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_requests_total, action: drop }
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: ktor_http_server_requests_seconds_$1 }
  - { regex: code, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
