scenario: a query that subtracts Flagger's primary is rejected, and the error suggests `max-increase`
source: https://github.com/fluxcd/flagger/issues/739
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])) - sum(rate(http_requests_total{pod=~"{{deployment}}-primary-.*", code=~"5.."}[1m]))
      max: 2
users: httproute/web
ends: rejected invalid-config
rules: [query-no-data, selector-unknown-value, query-version-suffix]
shows: [max-increase]
