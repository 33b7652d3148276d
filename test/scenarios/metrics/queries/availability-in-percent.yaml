scenario: a good version with no errors is promoted by its availability percentage
source: https://github.com/prometheus/prometheus/issues/17032
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: availability
      query: |
        100 * (1 - sum(rate(http_requests_total{pod=~"{{pods}}", status=~"5.."}[{{window}}]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])))
      min: 99
      every: 1s
users: httproute/web
ends: promoted completed
