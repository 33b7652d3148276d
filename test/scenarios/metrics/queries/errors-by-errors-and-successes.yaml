scenario: a good version with no errors is promoted by errors divided by the sum of errors and successes
source: https://github.com/grafana/rollout-operator/pull/479
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])) / (sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])) + sum(rate(http_requests_total{pod=~"{{pods}}", code=~"2.."}[1m])))
      max: 0.01
users: httproute/web
ends: promoted completed
