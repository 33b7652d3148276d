scenario: a good version with no failures is promoted by the ratio of slow plus failed requests to all requests
source: https://github.com/prometheus-operator/kube-prometheus/issues/1175
base: [deployment, service, httproute]
with:
  interval: 20s
  metrics: |
    - name: burn rate
      query: |
        (
          (
            # too slow
            sum(rate(http_request_duration_seconds_count{pod=~"{{pods}}"}[{{window}}]))
            -
            sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}", le="1"}[{{window}}]))
          )
          +
          sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}]))
        )
        /
        sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max: 0.01
users: httproute/web
ends: promoted completed
