scenario: a good version with no errors is promoted by the `max` of a ratio that uses `ignoring (code)`
source: https://github.com/grafana/grafana/pull/43116
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        max(100 * rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m]) / ignoring (code, status) sum without (code, status) (rate(http_requests_total{pod=~"{{pods}}"}[1m])))
      max: 5
users: httproute/web
ends: promoted completed
