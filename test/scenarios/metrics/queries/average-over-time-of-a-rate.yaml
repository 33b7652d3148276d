scenario: "`avg_over_time` of a rate without a subquery is rejected, because it lacks a range"
source: https://github.com/prometheus/prometheus/issues/16396
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        avg_over_time(sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])))
      max: 0.5
users: httproute/web
ends: rejected metric-invalid
rules: [query-rejected]
shows: [range]
