scenario: a query alone, as a script has it in a variable, is told the metric that belongs round it
source: workflows with a canary that is started by hand
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: sum(rate(http_requests_total{pod=~"{{pods}}",status=~"5.."}[5m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[5m]))
  prometheus: '{{store}}'
ends: rejected invalid-config
shows: ['query:']
