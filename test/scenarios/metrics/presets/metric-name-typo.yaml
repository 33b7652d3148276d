scenario: a metric whose name is nearly right names the right one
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
