scenario: a share of errors that may rise by a fifth, where stable has none, is told before the start what would stop a bad version
source: docs/metrics/prometheus.md, `max-increase` alone
base: [deployment, service-numeric-target, httproute]
with:
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}]))
        / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max-increase: 20%
users: httproute/web
ends: promoted completed
rules: [query-stable-zero]
shows: ["`max`"]
