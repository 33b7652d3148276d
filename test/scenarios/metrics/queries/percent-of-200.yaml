scenario: a good version is promoted by its percentage of 200 responses
source: https://github.com/fluxcd/flagger/issues/795
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: request-success-rate
      query: |
        sum(
        rate(
          http_requests_total{
            code="200",
            job="pods",
            pod=~"{{pods}}"}
            [{{window}}]
            )
          )
          /
        sum(
          rate(
            http_requests_total{
              job="pods",
              pod=~"{{pods}}"}
              [{{window}}]
              )
            ) * 100
      min: 99
      every: 1s
users: httproute/web
ends: promoted completed
