scenario: an error ratio without `sum`, which divides each series by itself, is summed and promotes a good version
source: https://github.com/fluxcd/flagger/issues/610
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        rate(http_requests_total{pod=~"{{pods}}",status=~"5.."}[5m]) / rate(http_requests_total{pod=~"{{pods}}"}[5m])
      max: 0.05
users: httproute/web
ends: promoted completed
rps: 10
rules: [query-ratio-without-sum]
shows: ["/ sum(rate("]
