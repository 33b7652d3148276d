scenario: a good version is promoted between a least and a greatest number of series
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
