scenario: a threshold that stable also exceeds gets a warning before any traffic shifts, and the canary is rolled back
source: https://github.com/fluxcd/flagger/issues/1685
base: [deployment, service, httproute]
with:
  metrics: |
    - name: p99
      query: histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[1m])))
      max: 0.0001
      unit: s
users: httproute/web
ends: rolled-back metric-failed
rules: [query-stable-beyond-threshold]
