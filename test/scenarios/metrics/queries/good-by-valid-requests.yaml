scenario: a good version is promoted by a success rate that excludes 4xx responses from both sides
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/1215
base: [deployment-own-registry, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!~"4..", code!~"5.."}[{{window}}])) / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!~"4.."}[{{window}}]))
      min: 99.5%
users: httproute/web
ends: promoted completed
