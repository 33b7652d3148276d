scenario: a query that returns one value per pod is rejected, and the error suggests `sum`
source: https://github.com/fluxcd/flagger/issues/610
base: [deployment, service, httproute]
with:
  metrics: |
    - name: success rate
      query: |
        rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[1m])
          / rate(http_requests_total{pod=~"{{pods}}"}[1m])
      min: 0.99
users: httproute/web
ends: rejected metric-invalid
rules: [query-several-series]
shows: [pod, "sum("]
