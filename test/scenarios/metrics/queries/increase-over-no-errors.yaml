scenario: "`max-increase` on an error ratio that is 0 for stable stops a bad version"
source: docs/metrics/prometheus.md, `max-increase` alone
base: [deployment, service-numeric-target, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}]))
        / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max-increase: 20%
users: httproute/web
ends: rolled-back metric-failed
