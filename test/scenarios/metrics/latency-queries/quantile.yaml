scenario: a good version is promoted by its 99th percentile
source: https://github.com/prometheus/docs/pull/43
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: p99
      query: histogram_quantile(0.99, sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[{{window}}])) by (le))
      max: 0.5
      unit: s
      every: 1s
users: httproute/web
ends: promoted completed
