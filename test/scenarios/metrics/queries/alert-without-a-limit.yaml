scenario: the expression of an alert without a limit is told the one that stands in it
source: rules for alerts that are called HighErrorRate
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        (sum(rate(http_requests_total{pod=~"{{pods}}",status=~"5.."}[5m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[5m]))) * 100 > 5
  prometheus: '{{store}}'
ends: rejected invalid-config
shows: ['max: 5']
