scenario: a ratio with `sum without (code)` is rejected for returning one value per pod, even before the first error
source: https://github.com/grafana/grafana/pull/63382
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        100 * sum without (code, status) (rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])) / sum without (code, status) (rate(http_requests_total{pod=~"{{pods}}"}[1m]))
      max: 5
users: httproute/web
ends: rejected metric-invalid
rules: [query-several-series]
shows: ["sum("]
