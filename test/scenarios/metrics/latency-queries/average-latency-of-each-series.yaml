scenario: a mean latency query that returns several series is rejected, and the error suggests `sum`
source: https://github.com/fluxcd/flagger/issues/610
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: mean latency
      query: |
        rate(http_request_duration_seconds_sum{pod=~"{{pods}}"}[{{window}}])
          / rate(http_request_duration_seconds_count{pod=~"{{pods}}"}[{{window}}])
      max: 0.5
users: httproute/web
ends: rejected metric-invalid
rules: [query-several-series]
shows: ["sum("]
