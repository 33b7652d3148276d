scenario: "`preset: auto` rolls back a bad version of a .NET app with prometheus-net"
source: https://github.com/prometheus-net/prometheus-net/issues/483
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: http_requests_received_total }
  - { source_labels: [code], target_label: code }
  - { regex: status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
