scenario: a bad version is rolled back when `failures` excludes successes and redirects with two matchers on one label
source: https://www.developerload.com/correctly-detecting-a-change-in-a-prometheus-count-metric
base: [deployment-own-registry, service, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      requests: http_server_requests_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: http_server_requests_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}", outcome!="REDIRECTION", outcome!="SUCCESS"}
relabel:
- source_labels:
  - __name__
  regex: http_requests_total
  action: drop
- source_labels:
  - __name__
  regex: http_request_duration_seconds_(.*)
  target_label: __name__
  replacement: http_server_requests_seconds_$1
- source_labels:
  - code
  regex: 2..
  target_label: outcome
  replacement: SUCCESS
- source_labels:
  - code
  regex: 5..
  target_label: outcome
  replacement: SERVER_ERROR
- regex: code
  action: labeldrop
users: httproute/web
ends: rolled-back metric-failed
