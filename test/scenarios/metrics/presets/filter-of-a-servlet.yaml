scenario: "`preset: auto` rolls back a bad version by a servlet filter's status counter, which is separate from its histogram"
source: https://github.com/prometheus/client_java/pull/560
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__, code], regex: 'http_request_duration_seconds.*;5..', action: drop }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds.*', target_label: status, replacement: '' }
  - { source_labels: [__name__], regex: 'http_requests_total', target_label: __name__, replacement: 'http_request_status_total' }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'http_request$1' }
  - { regex: 'code', action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-no-latency]
shows: [http_request_status]
