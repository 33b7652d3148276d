scenario: "`preset: auto` is rejected when a histogram may count incoming or outgoing calls, and the error suggests selectors"
source: https://github.com/netobserv/netobserv-web-console/pull/156
base: [deployment, service, httproute, auto-metrics]
relabel:
  - { source_labels: [__name__], regex: 'http_requests_total', action: drop }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'web_http_api_calls_duration$1' }
  - { regex: 'status', action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
rules: [preset-ambiguous-counter]
shows: ["requests: web_http_api_calls_duration_count{"]
