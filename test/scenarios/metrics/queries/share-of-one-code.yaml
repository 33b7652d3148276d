scenario: a good version is promoted by the increase of one code that never came, against all requests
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
