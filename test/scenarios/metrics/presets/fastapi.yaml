scenario: "`preset: auto` rolls back a bad version of a FastAPI app that counts by status class"
source: https://github.com/onyx-dot-app/onyx/pull/8503
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: http_requests_total }
  - { source_labels: [code], target_label: status }
  - { source_labels: [status], regex: "(.).*", target_label: status, replacement: $1xx }
  - { regex: code, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
