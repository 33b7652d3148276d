scenario: a bad version is rolled back by an SLO success rate with a 28-day range
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/1215
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: availability
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[28d])) / sum(rate(http_requests_total{pod=~"{{pods}}", code!~"4.."}[28d]))
      min: 0.999
users: httproute/web
ends: rolled-back metric-failed
