scenario: Grafana's `$__range` is read as `{{window}}`
source: https://github.com/chainstacklabs/compare-dashboard-functions/pull/70
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: success
      query: |
        sum(increase(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"2.."}[$__range]))
        / sum(increase(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[$__range]))
      min: 0.99
users: httproute/web
ends: promoted completed
rules: [query-normalised]
