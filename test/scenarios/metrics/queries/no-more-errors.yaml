scenario: "a version with no errors passes `max-increase: 20%` when stable has none either"
source: a measured metric with max-increase
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: errors
      query: sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}]))
      max-increase: 20%
      every: 1s
users: httproute/web
ends: promoted completed
rules: [query-stable-zero]
