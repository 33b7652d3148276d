scenario: "`preset: auto` rolls back a slow version of a FastAPI app whose histogram has three buckets"
source: https://github.com/LAION-AI/Open-Assistant/pull/1426
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-slow
  interval: 20s
users: httproute/web
relabel:
  - source_labels:
      - le
    regex: 0\.0.*|0\.25|2\.5|5|10
    action: drop
  - source_labels:
      - le
    regex: "1"
    target_label: le
    replacement: "1.0"
  - source_labels:
      - code
    regex: (.).*
    target_label: status
    replacement: $1xx
  - source_labels:
      - __name__
    regex: http_request_duration.*
    target_label: status
    replacement: ""
  - regex: code
    action: labeldrop
ends: rolled-back metric-failed
rules: [preset-auto-selected]
