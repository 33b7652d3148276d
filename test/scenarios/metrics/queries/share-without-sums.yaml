scenario: an error ratio without `sum`, which divides each series by itself, is rejected
source: https://github.com/fluxcd/flagger/issues/610
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        rate(http_requests_total{pod=~"{{pods}}",status=~"5.."}[5m]) / rate(http_requests_total{pod=~"{{pods}}"}[5m])
      max: 0.05
users: httproute/web
ends: rejected metric-invalid
rps: 10
rules: [query-several-series]
shows: ["sum(…) / sum(…)"]
