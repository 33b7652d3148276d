scenario: an alert that also asks for some traffic is empty while all is well, and refused with the cause
source: https://oneuptime.com/blog/post/2026-01-25-promql-queries-alerting/view
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}",status=~"5.."}[5m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[5m])) > 0.05 and sum(rate(http_requests_total{pod=~"{{pods}}"}[5m])) > 1
      max: 0.05
  prometheus: '{{store}}'
ends: rejected invalid-config
shows: [comparison]
