scenario: a MetricsQL query that Prometheus cannot parse is rejected before anything is written
source: https://docs.victoriametrics.com/victoriametrics/metricsql/
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: error rate
      query: sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])) default 0
      max: 1
users: httproute/web
ends: rejected metric-invalid
rules: [query-rejected]
