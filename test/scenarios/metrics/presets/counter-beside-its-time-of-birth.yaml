scenario: "for a Python app, the error of `preset: auto` suggests the counter and not its `_created` gauge"
source: https://github.com/sutro-planet/easyvideotrans/pull/19
base: [deployment, service, httproute, auto-metrics]
relabel:
  - { source_labels: [__name__], regex: 'http_requests_total', target_label: __name__, replacement: 'web_api_request_counter_total' }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds_sum', target_label: __name__, replacement: 'web_api_request_counter_created' }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', action: drop }
  - { regex: 'code', action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
rules: [preset-ambiguous-counter]
shows: ["requests: web_api_request_counter_total{"]
hides: [counter_created]
