scenario: a good version is promoted by a minimum request rate
source: https://github.com/fluxcd/flagger/issues/1353
base: [deployment, service, httproute]
with:
  metrics: |
    - name: requests
      query: sum(rate(http_requests_total{pod=~"{{pods}}"}[1m]))
      min: 1
      unit: req/s
users: httproute/web
ends: promoted completed
