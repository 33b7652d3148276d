scenario: a threshold in milliseconds on a histogram in seconds is rejected as unreachable
source: https://github.com/fluxcd/flagger/pull/1446
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-slow900
  metrics: |
    - name: p99
      query: histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[{{window}}])))
      max: 500
      unit: ms
users: httproute/web
ends: rejected invalid-config
rules: [histogram-max-unreachable, query-unusual-gate, threshold-unreachable]
shows: [seconds]
