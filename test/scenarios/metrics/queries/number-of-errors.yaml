scenario: a good version without any error is promoted by the number of its errors
source: https://github.com/fluxcd/flagger/issues/1365
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: sum(increase(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m]))
      max: 5
users: httproute/web
ends: promoted completed
