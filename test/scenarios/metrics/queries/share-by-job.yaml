scenario: a good version with no errors is promoted by an error ratio summed by its only `job`
source: https://www.esb1995.com/en/courses/devops-engineering/lessons/62LxkZ20
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: errors
      query: |
        sum by (job) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", status=~"5.."}[5m]))
        / sum by (job) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]))
      max: 1%
users: httproute/web
ends: promoted completed
