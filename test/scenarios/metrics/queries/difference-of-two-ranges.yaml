scenario: a query that subtracts rates over two different ranges keeps both ranges, and a bad version is rolled back
source: a gate on the change of a rate
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  interval: 30s
  metrics: |
    - name: rising errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[30m])) - sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m]))
      min: -0.1
users: httproute/web
ends: rolled-back metric-failed
