scenario: a good version is promoted by a query with `offset 1m`, although its pods did not exist a minute ago
source: https://github.com/fluxcd/flagger/issues/1147
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        sum(http_requests_total{pod=~"{{pods}}", code=~"5.."}) - (sum(http_requests_total{pod=~"{{pods}}", code=~"5.."} offset 1m) or vector(0))
      max: 5
users: httproute/web
ends: promoted completed
