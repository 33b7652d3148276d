scenario: a new canary meets a minimum request rate before it has run for the query's 5-minute range
source: a minimum of traffic with the usual range of a dashboard
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  interval: 30s
  metrics: |
    - name: requests
      query: sum(rate(http_requests_total{pod=~"{{pods}}"}[5m]))
      min: 10
users: httproute/web
ends: promoted completed
rules: [query-stable-beyond-threshold]
