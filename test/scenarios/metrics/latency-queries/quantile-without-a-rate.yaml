scenario: a slow version is rolled back by a percentile of raw buckets without `rate`
source: https://github.com/samber/awesome-prometheus-alerts/issues/181
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-slow
  metrics: |
    - name: p90
      query: histogram_quantile(0.9, sum(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}) by (le)) * 1e+03
      max: 100
      every: 1s
users: httproute/web
ends: rolled-back metric-failed
