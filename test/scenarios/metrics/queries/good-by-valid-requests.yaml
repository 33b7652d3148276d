scenario: good requests by valid ones, which leave out those of bad clients, release a good version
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
