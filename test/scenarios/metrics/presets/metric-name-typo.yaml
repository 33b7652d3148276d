scenario: a metric name with an extra letter is rejected, and the error suggests the right name
source: https://github.com/prometheus-community/helm-charts/issues/4314
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      requests: https_requests_total{pod=~"{{pods}}"}
      failures: https_requests_total{pod=~"{{pods}}", code=~"5.."}
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data]
shows: ['"http_requests_total"']
