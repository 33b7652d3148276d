scenario: "a good version is promoted by a percentile with `max-increase: 50%`"
source: https://github.com/prometheus/prometheus/issues/2662
base: [deployment, service, httproute]
with:
  metrics: |
    - name: p99
      query: histogram_quantile(0.99, sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[1m])) by (le))
      max-increase: 50%
users: httproute/web
ends: promoted completed
