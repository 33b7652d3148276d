scenario: a good version with no errors is promoted by the average of its per-pod error ratios
source: https://agent-zone.pages.dev/knowledge/observability/promql-essentials
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        avg(sum by (pod) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", status=~"5.."}[1m]))
        / sum by (pod) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])))
      max: 0.05
users: httproute/web
ends: promoted completed
