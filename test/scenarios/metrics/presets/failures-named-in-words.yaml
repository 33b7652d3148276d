scenario: a bad version is rolled back by named error statuses that stable has never had
source: https://github.com/dallay/corvus/pull/745
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: memory_requests_total{pod=~"{{pods}}"}
      failures: memory_requests_total{pod=~"{{pods}}", status=~"storage_error|internal_error"}
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_requests_total
    target_label: __name__
    replacement: memory_requests_total
  - source_labels:
      - code
    regex: 2..
    target_label: status
    replacement: ok
  - source_labels:
      - code
    regex: 5..
    target_label: status
    replacement: internal_error
  - regex: code
    action: labeldrop
ends: rolled-back metric-failed
rules: [selector-unknown-value]
