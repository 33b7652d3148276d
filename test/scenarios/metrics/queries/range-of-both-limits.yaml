scenario: a good version is promoted when a series count is between `min` and `max`
source: https://github.com/fluxcd/flagger/pull/424
base: [deployment, service, httproute]
with:
  metrics: |
    - name: database connections
      query: |
        count(count by (pod) (http_requests_total{pod=~"{{pods}}"}))
      min: 1
      max: 120
users: httproute/web
ends: promoted completed
