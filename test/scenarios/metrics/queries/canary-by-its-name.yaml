scenario: a query that hard-codes the canary's pod names stops a bad version
source: https://github.com/fluxcd/flagger/issues/1434
base: [deployment, service, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{namespace="shop", pod=~"web-canary-.*", code=~"5.."}[1m]))
        / sum(rate(http_requests_total{namespace="shop", pod=~"web-canary-.*"}[1m]))
      max: 0.05
users: httproute/web
ends: rolled-back metric-failed
