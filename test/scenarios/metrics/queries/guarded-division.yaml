scenario: an error ratio whose denominator is guarded by `> 0` is accepted
source: https://github.com/slok/sloth/issues/133
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: failed share
      query: |
        sum(rate(http_requests_total{job="pods", pod=~"{{pods}}", code=~"(5..|429)"}[{{window}}]))
          / (sum(rate(http_requests_total{job="pods", pod=~"{{pods}}"}[{{window}}])) > 0)
      max: 0.05
      every: 1s
users: httproute/web
ends: promoted completed
