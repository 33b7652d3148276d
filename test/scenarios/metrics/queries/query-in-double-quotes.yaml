scenario: a query within double quotes of YAML is told the form that keeps its own
source: rules for alerts that are called HighErrorRate
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: "sum(rate(http_requests_total{pod=~"{{pods}}",status=~"5.."}[5m]))"
      max: 1
  prometheus: '{{store}}'
ends: rejected invalid-config
shows: ['`|`']
