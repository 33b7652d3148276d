scenario: a bad version is rolled back by selectors that exclude two 5xx codes and the probe routes
source: https://github.com/grafana/mimir/pull/9004
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: store_request_duration_seconds_count{pod=~"{{pods}}", route!~"ready|debug_pprof"}
      failures: store_request_duration_seconds_count{pod=~"{{pods}}", route!~"ready|debug_pprof", status_code=~"5..", status_code!~"529|598"}
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_requests_total
    action: drop
  - source_labels:
      - __name__
    regex: http_request_duration_seconds_(.*)
    target_label: __name__
    replacement: store_request_duration_seconds_$1
  - source_labels:
      - code
    target_label: status_code
  - target_label: route
    replacement: api_push
  - regex: code|status
    action: labeldrop
ends: rolled-back metric-failed
