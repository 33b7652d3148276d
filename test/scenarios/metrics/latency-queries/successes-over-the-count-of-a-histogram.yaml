scenario: a good version is promoted by a success rate that divides by a histogram's `_count`
source: https://github.com/grafana/mimir/pull/8800
base: [deployment-own-registry, service, httproute]
with:
  metrics: |
    - name: successful
      query: |
        ( sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}])) - sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.*"}[{{window}}])) ) / sum(rate(http_request_duration_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))
      min: 0.99
users: httproute/web
ends: promoted completed
