scenario: a `histogram` without the `_bucket` suffix is rejected, and the error suggests the full name
source: https://github.com/fluxcd/flagger/issues/883
base: [deployment, service, httproute]
with:
  metrics: |
    - name: latency
      histogram: http_request_duration_seconds{pod=~"{{pods}}"}
      bound: 0.5
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data, histogram-not-buckets]
shows: [http_request_duration_seconds_bucket]
