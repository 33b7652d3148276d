scenario: an app whose times are a summary in microseconds is judged by its failures, and told what is not judged
source: https://github.com/kolide/fleet/pull/680
base: [deployment, service, httproute, auto-metrics]
relabel:
  - { source_labels: [__name__], regex: .*_bucket, action: drop }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'http_request_duration_microseconds$1' }
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected, preset-no-latency]
shows: [histogram]
