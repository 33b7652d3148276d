scenario: a good ML model passes thresholds on accuracy, latency and errors
source: Amodh-Saxena/canaryml-, k8s/analysis-template.yaml
base: [deployment, service, httproute]
with:
  metrics: |
    - name: accuracy
      query: |
        sum(increase(http_requests_total{code="200", pod=~"{{pods}}"}[2m]))
        /
        sum(increase(http_requests_total{pod=~"{{pods}}"}[2m]))
      min: 0.85
      failure-limit: 1
    - name: p95
      query: |
        histogram_quantile(0.95, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[2m])))
      max: 0.300
    - name: errors
      query: |
        (sum(rate(http_requests_total{status=~"5..", pod=~"{{pods}}"}[2m])) or vector(0))
        /
        sum(rate(http_requests_total{pod=~"{{pods}}"}[2m]))
      max: 0.02
users: httproute/web
ends: promoted completed
