scenario: "`preset: auto` is rejected for Sanic's counter, whose prefix is ambiguous, and the error suggests selectors"
source: https://github.com/dkruchinin/sanic-prometheus/pull/11
base: [deployment, service, httproute, auto-metrics]
relabel:
  - { source_labels: [__name__], regex: 'http_requests_total', target_label: __name__, replacement: 'sanic_request_count_total' }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'sanic_request_latency_sec$1' }
  - { source_labels: [code], target_label: http_status }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
rules: [preset-ambiguous-counter]
shows: [sanic_request_count_total, "http_status=~"]
