scenario: a bad version is rolled back by a `__name__` regex that matches the counter with or without `_total`
source: https://github.com/prometheus/prometheus/issues/5038
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: '{__name__=~"http_requests(_total|)", namespace="{{namespace}}", pod=~"{{pods}}"}'
      failures: '{__name__=~"http_requests(_total|)", namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}'
users: httproute/web
ends: rolled-back metric-failed
