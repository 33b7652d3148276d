scenario: "Flagger's `max: 500` on a quantile in seconds gets a warning with the corrected threshold"
source: https://github.com/fluxcd/flagger/blob/main/docs/gitbook/usage/metrics.md
base: [deployment, service, httproute]
with:
  command: plan
  metrics: |
    - name: p99
      query: |
        histogram_quantile(0.99, sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[1m])) by (le))
      max: 500
rps: 10
users: httproute/web
ends: planned planned
rules: [histogram-max-unreachable, threshold-unreachable]
shows: ["max: 0.5", "max: 500ms"]
