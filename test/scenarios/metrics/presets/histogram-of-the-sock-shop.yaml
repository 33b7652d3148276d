scenario: "`preset: auto` rolls back a bad version that exports only a histogram without a prefix"
source: https://github.com/microservices-demo/microservices-demo/issues/695
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_requests_total, action: drop }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'request_duration_seconds$1' }
  - { source_labels: [code], target_label: status_code }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
