scenario: a good version with no errors is promoted by a ratio with `clamp_min` on its denominator
source: https://www.esb1995.com/en/courses/devops-engineering/lessons/62LxkZ20
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", status=~"5.."}[1m]))
        / clamp_min(sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])), 1e-9)
      max: 0.01
users: httproute/web
ends: promoted completed
