scenario: a per-pod memory query is rejected, and the error suggests `max`, which does not grow with the pod count
source: https://grokdatum.github.io/grokdevops-wiki/library/topics/alerting-rules/street_ops
base: [deployment, service, httproute]
with:
  metrics: |
    - name: memory
      query: |
        sum(container_memory_working_set_bytes{pod=~"{{pods}}"}) by (pod) / 1024 / 1024
      max: 512
relabel:
  - { source_labels: [__name__], regex: http_request_duration_seconds_sum, target_label: __name__, replacement: container_memory_working_set_bytes }
users: httproute/web
ends: rejected metric-invalid
rps: 10
rules: [query-several-series]
shows: ["max("]
