scenario: a good version with no errors is promoted by its error count
source: https://github.com/fluxcd/flagger/issues/1365
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: sum(increase(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m]))
      max: 5
users: httproute/web
ends: promoted completed
