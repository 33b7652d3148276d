scenario: a bad version is rolled back by a `failures` regex that uses `\\d`
source: https://github.com/openobserve/openobserve/issues/3883
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}"}
      failures: http_requests_total{pod=~"{{pods}}", code=~"5\\d\\d"}
users: httproute/web
ends: rolled-back metric-failed
