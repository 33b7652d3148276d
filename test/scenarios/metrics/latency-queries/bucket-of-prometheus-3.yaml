scenario: a query for the Prometheus 3 bucket `le="1.0"` is rejected when the series have `le="1"`, and the error suggests it
source: https://github.com/kubernetes-sigs/kubernetes-mixin/issues/1005
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: answered within a second
      query: |
        sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}", le="1.0"}[{{window}}]))
          / sum(rate(http_request_duration_seconds_count{pod=~"{{pods}}"}[{{window}}]))
      min: 0.95
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data]
shows: ['le="1"']
