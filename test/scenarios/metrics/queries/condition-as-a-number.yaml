scenario: a `bool` comparison that returns 0 or 1 is accepted as a metric value
source: https://github.com/argoproj/argo-rollouts/issues/1107
base: [deployment, service, httproute]
with:
  metrics: |
    - name: too many errors
      query: |
        (
          sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m]))
        ) > bool 0.05
      max: 0
users: httproute/web
ends: promoted completed
