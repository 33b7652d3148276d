scenario: a success rate without `sum` is summed, and promotes a good version
source: https://github.com/fluxcd/flagger/issues/610
base: [deployment, service, httproute]
with:
  metrics: |
    - name: success rate
      query: |
        rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[1m])
          / rate(http_requests_total{pod=~"{{pods}}"}[1m])
      min: 0.99
users: httproute/web
ends: promoted completed
rules: [query-ratio-without-sum]
shows: [pod, "sum("]
