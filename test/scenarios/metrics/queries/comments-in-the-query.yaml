scenario: PromQL comments in a query are accepted, including one at the end
source: https://github.com/facetoe/promformat/issues/11
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: failed share
      query: |
        # of all requests
        sum(rate(http_requests_total{
          pod=~"{{pods}}", # this version's
          code=~"5.."
        }[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) # a share
      max: 0.05
      every: 1s
users: httproute/web
ends: promoted completed
