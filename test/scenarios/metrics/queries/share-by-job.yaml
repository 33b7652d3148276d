scenario: "a good version without any error is promoted by a share that is summed by its one job"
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
