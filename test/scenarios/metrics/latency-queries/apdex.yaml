scenario: a good version is promoted by its Apdex score
source: https://prometheus.io/docs/practices/histograms/#apdex-score
base: [deployment, service, httproute]
with:
  metrics: |
    - name: apdex
      query: |
        (
          sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}", le="0.25"}[1m]))
        +
          sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}", le="1"}[1m]))
        ) / 2 / sum(rate(http_request_duration_seconds_count{pod=~"{{pods}}"}[1m]))
      min: 0.9
users: httproute/web
ends: promoted completed
