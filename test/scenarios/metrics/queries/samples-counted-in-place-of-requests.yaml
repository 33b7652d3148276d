scenario: a bad version is rolled back by a ratio of `count_over_time`
source: https://github.com/chainstacklabs/compare-dashboard-functions/pull/85
base: [deployment-own-registry, service, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      query: |
        sum(count_over_time(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code="200"}[{{window}}])) / sum(count_over_time(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))
      min: 0.95
users: httproute/web
ends: rolled-back metric-failed
