scenario: '`pod="{{pods}}"` is read as a regex match, and a bad version is rolled back'
source: https://github.com/AppMetrics/Prometheus/issues/43
base: [deployment-own-registry, service, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod="{{pods}}", code=~"5.."}[1m])) / sum(rate(http_requests_total{pod="{{pods}}"}[1m]))
      max: 0.01
users: httproute/web
ends: rolled-back metric-failed
rules: [query-normalised]
