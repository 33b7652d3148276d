scenario: a `bound` in milliseconds on a histogram in seconds is rejected, and the error lists the bucket boundaries
source: https://github.com/rycus86/prometheus_flask_exporter/issues/172
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: latency
      histogram: http_request_duration_seconds_bucket{pod=~"{{pods}}"}
      bound: 500
      unit: ms
users: httproute/web
ends: rejected metric-invalid
rules: [histogram-unknown-bound]
shows: ["0.5"]
