scenario: a good version passes a quantile with a 5-minute range in a 90-second step
source: asainov1/Rag-node-k8s, k8s/analysis-template.yaml
base: [deployment, service-unnamed-port, httproute]
with:
  interval: 90s
  metrics: |
    - name: p95
      query: |
        histogram_quantile(0.95, sum(rate(http_server_request_duration_seconds_bucket{pod=~"{{pods}}"}[5m])) by (le))
      max: 0.5
      every: 30s
users: httproute/web
rps: 10
relabel:
- source_labels: [__name__]
  regex: http_request_duration(.*)
  target_label: __name__
  replacement: http_server_request_duration$1
ends: promoted completed
---
kind: Service
metadata:
  labels: {app: web}
