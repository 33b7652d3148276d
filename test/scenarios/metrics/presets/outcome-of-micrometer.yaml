scenario: a bad version is rolled back by Micrometer's `outcome` label
source: https://github.com/micrometer-metrics/micrometer/issues/5462
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: http_server_requests_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: http_server_requests_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}", outcome="SERVER_ERROR"}
relabel:
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: http_server_requests_seconds_count }
  - { target_label: outcome, replacement: SUCCESS }
  - { source_labels: [code], regex: 5.., target_label: outcome, replacement: SERVER_ERROR }
users: httproute/web
ends: rolled-back metric-failed
