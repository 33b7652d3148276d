scenario: a bad version is rolled back by a standard error ratio when stable has never had an error
source: https://github.com/fluxcd/flagger/issues/1365
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: error rate
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max: 0.05
      every: 1s
users: httproute/web
ends: rolled-back metric-failed
result: { steps: [{ metrics: [{ name: error rate, verdict: failed }] }] }
shows: ["5%"]
