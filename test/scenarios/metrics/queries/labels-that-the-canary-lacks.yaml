scenario: an error ratio on a label that only stable's pods have stops a bad version, and is corrected
source: https://github.com/fluxcd/flagger/issues/839
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: error rate
      query: |
        sum(rate(http_requests_total{app="web", code=~"5.."}[{{window}}]))
          / sum(rate(http_requests_total{app="web"}[{{window}}]))
      max: 0.05
      every: 1s
users: httproute/web
ends: rolled-back metric-failed
shows: ['http_requests_total{pod=~"{{pods}}"}']
