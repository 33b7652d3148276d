scenario: a version that fails every request is rolled back by a success rate, although it has no success series
source: the success rate as Flagger's and Argo Rollouts' examples write it, and a version that cannot reach its database
base: [deployment, service-numeric-target, httproute]
with:
  image: ghcr.io/acme/web:2-bad100
  metrics: |
    - name: successes
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[{{window}}]))
        / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) * 100
      min: 99
users: httproute/web
ends: rolled-back metric-failed
result: { steps: [{ metrics: [{ verdict: failed, canary: 0, stable: 100 }] }] }
