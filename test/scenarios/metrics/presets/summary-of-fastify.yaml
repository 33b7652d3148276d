scenario: "`preset: auto` rolls back a bad version of a Fastify app that exports only a summary by status class"
source: https://github.com/SkeLLLa/fastify-metrics/issues/65
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_requests_total|.*_bucket
    action: drop
  - source_labels:
      - __name__
    regex: http_request_duration_seconds_(.*)
    target_label: __name__
    replacement: http_request_summary_seconds_$1
  - source_labels:
      - code
    regex: (.).*
    target_label: status_code
    replacement: $1xx
  - regex: code|status
    action: labeldrop
ends: rolled-back metric-failed
rules: [preset-auto-selected]
