scenario: "`preset: auto` rolls back a bad version whose only metric is `http_request_total`, in the singular"
source: https://github.com/louketo/louketo-proxy/pull/106
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: 'http_requests_total', target_label: __name__, replacement: 'http_request_total' }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', action: drop }
  - { regex: 'status', action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-no-latency]
shows: [http_request_total]
