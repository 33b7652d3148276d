scenario: "`preset: auto` rolls back a bad version of a Rails app by `ruby_http_requests_total`"
source: https://github.com/discourse/prometheus_exporter/issues/259
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: ruby_http_requests_total }
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [code], target_label: status }
  - { regex: code, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-no-latency]
shows: [ruby_http_requests_total]
