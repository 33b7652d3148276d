scenario: a good version is promoted by its mean latency in milliseconds
source: https://github.com/fluxcd/flagger/issues/1685
base: [deployment, service, httproute]
with:
  metrics: |
    - name: latency
      query: |
        (sum(rate(http_request_duration_seconds_sum{pod=~"{{pods}}"}[1m]))
        /
        sum(rate(http_request_duration_seconds_count{pod=~"{{pods}}"}[1m]))) * 1000
      max: 500
      unit: ms
users: httproute/web
ends: promoted completed
