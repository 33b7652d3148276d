scenario: a good version with no error series is promoted by a standard error ratio
source: https://github.com/fluxcd/flagger/issues/1365
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: error rate
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max: 0.05
      every: 1s
users: httproute/web
ends: promoted completed
result: { steps: [{ metrics: [{ verdict: pass, canary: 0, failures: { canary: 0 } }] }] }
