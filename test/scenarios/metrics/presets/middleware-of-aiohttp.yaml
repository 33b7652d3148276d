scenario: "`preset: auto` rolls back a bad version by an aiohttp middleware's unprefixed `requests_total`"
source: https://github.com/netrix/aiohttp-prometheus
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__, code], regex: "http_request_duration_seconds_.*;5..", action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "requests_total" }
  - { source_labels: [code], target_label: http_status }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "request_latency_seconds_$1" }
  - { regex: "code|status", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
shows: [requests_total]
