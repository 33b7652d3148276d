scenario: a query with `OR vector(0)` in capitals and a `bool` comparison is accepted
source: https://github.com/argoproj/argo-rollouts/issues/1107
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: failed share
      query: |-
        (
          (sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}])) OR vector(0))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
        ) > bool 0.05
      max: 0
      every: 1s
users: httproute/web
ends: promoted completed
