scenario: a bad version with two requests per second is rolled back by `increase` over `{{window}}`
source: https://github.com/argoproj/argo-rollouts/issues/179
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  interval: 60s
  metrics: |
    - name: successes
      query: |
        sum(increase(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!~"5.."}[{{window}}])) / sum(increase(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))
      min: 0.95
users: httproute/web
rps: 2
ends: rolled-back metric-failed
