scenario: a `failures` selector that matches successes is rejected, because stable would fail 100% of its requests
source: https://docs.flagger.app/usage/metrics
base: [deployment, service, httproute]
with:
  metrics: |
    - name: success rate
      requests: http_requests_total{pod=~"{{pods}}"}
      failures: http_requests_total{pod=~"{{pods}}", code=~"2.."}
users: httproute/web
rps: 300
ends: rejected metric-invalid
rules: [counter-all-failures]
shows: ["100%"]
