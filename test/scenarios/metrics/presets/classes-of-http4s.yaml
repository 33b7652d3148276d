scenario: "`preset: auto` rolls back a bad version by the http4s counter, which has only status classes"
source: https://github.com/http4s/http4s/pull/1684
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "org_http4s_server_request_count_total" }
  - { source_labels: [code], regex: "(.)..", target_label: status, replacement: "$1xx" }
  - { regex: "code", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-no-latency]
shows: [org_http4s_server_request_count_total]
