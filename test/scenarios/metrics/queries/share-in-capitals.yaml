scenario: a bad version is rolled back by an error ratio with `BY` in capitals
source: prometheus/prometheus, promql/testdata/operators.test
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}])) BY (namespace)
        / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) BY (namespace)
      max: 1%
users: httproute/web
ends: rolled-back metric-failed
