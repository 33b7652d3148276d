scenario: a counter selector with a range and no function is read as the plain counter
source: https://devopsbeast.com/courses/observability-fundamentals/metrics-prometheus/promql-fundamentals
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]
      failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", status=~"5.."}[5m]
users: httproute/web
ends: rolled-back metric-failed
rules: [query-normalised]
