scenario: a version that fails fast is rolled back by an Apdex query that counts only successes as satisfied
source: https://github.com/slanatech/swagger-stats/issues/21
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: apdex
      query: |
        (
          sum(rate(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}", le="0.025", code=~"^2..$"}[1m]))
          + sum(rate(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}", le="0.1", code=~"^2..$"}[1m]))
        ) / 2 / sum(rate(http_request_duration_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}"}[1m]))
      min: 0.9
users: httproute/web
ends: rolled-back metric-failed
shows: [apdex]
