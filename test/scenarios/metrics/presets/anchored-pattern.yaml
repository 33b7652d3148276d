scenario: a bad version is rolled back by a `failures` regex with explicit `^` and `$` anchors
source: https://github.com/prometheus/prometheus/issues/9099
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}"}
      failures: http_requests_total{pod=~"{{pods}}", code=~"^(500|502|503|504)$"}
users: httproute/web
ends: rolled-back metric-failed
