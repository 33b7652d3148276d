scenario: a slow version is rolled back by a mean latency that filters out idle series
source: https://github.com/fluxcd/flux2-monitoring-example/issues/22
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-slow900
  metrics: |
    - name: mean
      query: |
        sum(rate(http_request_duration_seconds_sum{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]) > 0) by (job)
        / sum(rate(http_request_duration_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]) > 0) by (job)
      max: 300ms
users: httproute/web
ends: rolled-back metric-failed
shows: [mean]
