scenario: "`preset: auto` rolls back a bad version by a counter that is prefixed with the app's name"
source: https://lib.rs/crates/actix-web-prom
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_(.*), target_label: __name__, replacement: web_http_$1 }
  - { source_labels: [code], target_label: http_status }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
shows: [web_http_requests_total]
