scenario: a bad version is rolled back by its percentage of errors
source: https://whlapinel.github.io/learning-plan/distributed-systems/phase6/week2/day09.html
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: error rate
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", status=~"5.."}[1m]))
        / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m])) * 100
      max: 5
      unit: "%"
users: httproute/web
ends: rolled-back metric-failed
