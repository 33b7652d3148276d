scenario: "`sum(rate(…))` in `requests` and `failures` is reduced to the counter inside it"
source: https://github.com/redhat-appstudio/o11y/pull/110
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      requests: sum(rate(http_requests_total{pod=~"{{pods}}"}[1m]))
      failures: sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m]))
users: httproute/web
ends: promoted completed
rules: [query-normalised]
