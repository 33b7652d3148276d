scenario: a range shorter than two scrape intervals is rejected, because `rate` returns nothing
source: https://github.com/fluxcd/flagger/issues/839
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: success-percentage
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.*"}[200ms]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[200ms]))
      min: 0.99
users: httproute/web
ends: rejected metric-not-found
rules: [query-range-too-short]
