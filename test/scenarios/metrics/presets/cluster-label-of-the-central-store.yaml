scenario: a selector on a `cluster` label that this Prometheus lacks is rejected, and the error names the label
source: https://github.com/coolguy1771/home-ops/pull/8154
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      requests: http_requests_total{cluster="prod", pod=~"{{pods}}"}
      failures: http_requests_total{cluster="prod", pod=~"{{pods}}", code=~"5.."}
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data]
shows: [cluster]
