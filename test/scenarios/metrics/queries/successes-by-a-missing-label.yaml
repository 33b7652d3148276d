scenario: a success selector that negates a missing label is rejected, because it matches every request
source: MetricTemplates that ask envoy_cluster_upstream_rq_total for a code
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}",response_code!~"5.*"}[1m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m])) * 100
      min: 99
rps: 10
users: httproute/web
ends: rejected metric-not-found
rules: [selector-keeps-failures]
shows: [response_code]
