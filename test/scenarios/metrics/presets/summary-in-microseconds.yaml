scenario: an app with a latency summary is promoted on its error rate, and the report says that a histogram is missing
source: https://github.com/kolide/fleet/pull/680
base: [deployment, service, httproute, auto-metrics]
relabel:
  - { source_labels: [__name__], regex: .*_bucket, action: drop }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'http_request_duration_microseconds$1' }
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected, preset-no-latency]
shows: [histogram]
