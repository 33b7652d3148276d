scenario: a success rate with `max` instead of `min` is rejected, and the error suggests `min`
source: https://github.com/argoproj/argo-rollouts/issues/363
base: [deployment, service, httproute]
with:
  metrics: |
    - name: success rate
      query: sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[1m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m]))
      max: 0.99
users: httproute/web
ends: rejected invalid-config
rules: [query-unusual-gate, query-stable-beyond-threshold, threshold-unreachable]
shows: ["min: 0.99"]
