scenario: a regex after `!=` is rejected, because it excludes no failures, and the error suggests `!~`
source: https://github.com/fluxcd/flagger/issues/610
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: success rate
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", status!="5.*"}[{{window}}]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      min: 0.95
users: httproute/web
ends: rejected metric-not-found
rules: [selector-keeps-failures, query-regex-as-literal]
shows: ["!~"]
