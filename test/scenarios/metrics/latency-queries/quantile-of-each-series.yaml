scenario: a percentile that returns several series is rejected, and the error suggests `sum by (le)`
source: https://grokdatum.github.io/grokdevops-wiki/library/topics/alerting-rules/street_ops
base: [deployment, service, httproute]
with:
  metrics: |
    - name: p99
      query: |
        histogram_quantile(0.99, rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[5m]))
      max: 0.5
users: httproute/web
ends: rejected metric-invalid
rps: 10
rules: [query-several-series]
shows: ["sum by (le)"]
