scenario: a query that hard-codes the canary's pod names is rejected, and the error suggests `{{pods}}`
source: https://github.com/fluxcd/flagger/issues/1434
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{namespace="shop", pod=~"web-canary-.*", code=~"5.."}[1m]))
        / sum(rate(http_requests_total{namespace="shop", pod=~"web-canary-.*"}[1m]))
      max: 0.05
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data, query-same-for-both-versions]
shows: ["{{pods}}"]
