scenario: a bad version is rolled back by a query that subtracts the counters' values at `offset 1m`
source: https://github.com/grafana/grafana/issues/16612
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: failures
      query: |
        sum(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."} - (http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."} offset 1m)) / sum(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"} - (http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"} offset 1m))
      max: 0.05
users: httproute/web
ends: rolled-back metric-failed
