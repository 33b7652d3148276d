scenario: a ratio whose two sums keep different labels is rejected, because its result is always empty
source: https://github.com/prometheus/prometheus/issues/17032
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: answered well
      query: |
        100 * (sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code="200"}[1m])) by (job, code)
        / (sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])) by (namespace, job) or vector(1)))
      min: 99
users: httproute/web
ends: rejected metric-not-found
rules: [metric-interval-too-long, query-empty-result]
