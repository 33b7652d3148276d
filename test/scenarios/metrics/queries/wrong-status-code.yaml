scenario: an error ratio on `code="5xx"`, which can never match, is rejected instead of always passing
source: a dashboard of another framework
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: error rate
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code="5xx"}[{{window}}]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max: 0.05
users: httproute/web
ends: rejected metric-not-found
rules: [selector-unknown-value]
shows: ['`code=~"5.."`']
