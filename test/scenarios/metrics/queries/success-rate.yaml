scenario: a good version is promoted by its success rate
source: https://argo-rollouts.readthedocs.io/en/stable/features/analysis/
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: success rate
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[{{window}}]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      min: 0.95
      every: 1s
users: httproute/web
ends: promoted completed
