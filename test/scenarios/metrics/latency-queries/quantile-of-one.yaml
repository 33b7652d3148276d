scenario: a slow version is rolled back by quantile 1, which measures the slowest request
source: https://github.com/grafana/grafana/issues/76830
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-slow
  metrics: |
    - name: slowest
      query: |
        histogram_quantile(1, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[{{window}}])))
      max: 250ms
users: httproute/web
ends: rolled-back metric-failed
