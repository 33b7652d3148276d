scenario: a good version is promoted by its percentage of 503s when that status has never occurred
source: https://example-a.com/answer/74532062
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        100 * sum(increase(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code="503"}[{{window}}]))
        / scalar(sum(increase(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}])))
      max: 30
users: httproute/web
ends: promoted completed
