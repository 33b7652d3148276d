scenario: a good version is promoted by its percentage of 404 responses
source: https://github.com/fluxcd/flagger/issues/1005
base: [deployment, service, httproute]
with:
  metrics: |
    - name: not found
      query: |
        100 - sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!="404"}[{{window}}]))
        /
        sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}])) * 100
      max: 5
      unit: "%"
users: httproute/web
ends: promoted completed
