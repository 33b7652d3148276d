scenario: a metric name with a missing letter is rejected, and the error suggests the right name
source: docs/metrics/prometheus.md
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: errors
      requests: http_request_total{pod=~"{{pods}}"}
      failures: http_request_total{pod=~"{{pods}}", code=~"5.."}
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data]
shows: ['"http_request_total"', '"http_requests_total"']
