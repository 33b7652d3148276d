scenario: a slow version is rolled back by an `irate` percentile grouped by app and converted to milliseconds
source: https://github.com/kslat3r/sundial-discovery (hose/queries/http-request-duration.js)
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-slow900
  metrics: |
    - name: latency
      query: |
        histogram_quantile(0.95, sum(irate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[1m])) by (le, app)) * 1000
      max: 500ms
users: httproute/web
ends: rolled-back metric-failed
