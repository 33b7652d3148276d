scenario: an error ratio on a label that no series has is rejected instead of always passing
source: a dashboard of another framework
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: error rate
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", response_code=~"5.."}[{{window}}]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max: 0.05
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data]
shows: [response_code]
