scenario: a bucket divided by all buckets and grouped by `le` is divided by the count instead
source: https://github.com/iter8-tools/iter8/issues/127
base: [deployment, service, httproute]
with:
  metrics: |
    - name: fast enough
      query: |
        sum(increase(http_request_duration_seconds_bucket{le="0.5", pod=~"{{pods}}"}[1m])) by (namespace, le)
        / sum(increase(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[1m])) by (namespace, le)
      min: 0.95
users: httproute/web
ends: promoted completed
rules: [query-ratio-without-sum]
shows: [_count]
