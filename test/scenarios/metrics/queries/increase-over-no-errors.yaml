scenario: "`max-increase` on an error ratio that is 0 for stable gets a warning that suggests `max`"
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
