scenario: a good version passes a ratio whose `vector(0)` fallback lacks the label that both sides are summed by
source: https://github.com/kubernetes-sigs/kubernetes-mixin/issues/865
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        (sum by (namespace) (rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}])) or vector(0)) / sum by (namespace) (rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max: 0.01
users: httproute/web
ends: promoted completed
