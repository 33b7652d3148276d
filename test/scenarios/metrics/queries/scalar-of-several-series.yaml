scenario: "`scalar` of several series as the denominator is rejected, and the error suggests `scalar(sum(…))`"
source: https://github.com/kubernetes-sigs/kubernetes-mixin/pull/855
base: [deployment, service, httproute]
with:
  metrics: |
    - name: success
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[{{window}}]))
        / scalar(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      min: 0.99
users: httproute/web
ends: rejected metric-invalid
rules: [query-several-series]
shows: ["scalar(sum("]
