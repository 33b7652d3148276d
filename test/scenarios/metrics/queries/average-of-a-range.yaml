scenario: "`avg` over a range vector is rejected with Prometheus's own error message"
source: https://github.com/prometheus/prometheus/issues/2048
base: [deployment, service, httproute]
with:
  metrics: |
    - name: memory
      query: |
        avg(process_resident_memory_bytes{pod=~"{{pods}}"}[1m])
      max: 512Mi
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_request_duration_seconds_sum
    target_label: __name__
    replacement: process_resident_memory_bytes
ends: rejected metric-invalid
rules: [query-rejected]
shows: [got range vector]
