scenario: a good version passes an `irate` success rate and a quantile that is queried once a minute
source: KiranJinka45/multiAgent, k8s/analysis-template.yaml
base: [deployment, service-unnamed-port, httproute]
with:
  interval: 5m
  metrics: |
    - name: success
      query: |
        sum(irate(http_requests_total{pod=~"{{pods}}", status!~"5.*"}[1m]))
        /
        sum(irate(http_requests_total{pod=~"{{pods}}"}[1m]))
      min: 0.99
      every: 30s
      failure-limit: 2
    - name: p95
      query: |
        histogram_quantile(0.95, sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[1m])) by (le))
      max: 0.5
      every: 60s
      failure-limit: 3
users: httproute/web
rps: 10
ends: promoted completed
---
kind: Service
metadata:
  labels: {app: web}
