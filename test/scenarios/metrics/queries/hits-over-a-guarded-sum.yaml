scenario: a good version is promoted by successes divided by successes plus failures, guarded by `> 0`
source: https://github.com/tokuhirom/dashyard/pull/70
base: [deployment, service, httproute]
with:
  metrics: |
    - name: successes
      query: |
        sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"2.."}[5m]))
        / (sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"2.."}[5m])) + sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}[5m])) > 0) * 100
      min: 99
  no-data-timeout: "1m"
users: httproute/web
ends: promoted completed
