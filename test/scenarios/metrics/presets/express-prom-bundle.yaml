scenario: "`preset: auto` rolls back a bad version of an Express app that exports only a histogram"
source: https://github.com/jochen-schweizer/express-prom-bundle/issues/40
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_requests_total, action: drop }
  - { source_labels: [code], target_label: status_code }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
