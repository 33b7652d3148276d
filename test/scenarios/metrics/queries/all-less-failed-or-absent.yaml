scenario: a good version is promoted by an availability query that falls back to 1 when the error series is absent
source: https://github.com/kubernetes-sigs/kubernetes-mixin/pull/226
base: [deployment-own-registry, service, httproute]
with:
  metrics: |
    - name: availability
      query: |
        ((sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}])) - sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~'5.*'}[{{window}}]))) / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))) OR (absent(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~'5.*'} == 0))
      min: 0.99
users: httproute/web
ends: promoted completed
