scenario: a bad version is rolled back by queries that fall back to a healthy value when they have no data
source: Mahmoud123759/gitops-apps, k8s/analysis-template.yaml
base: [deployment, service-unnamed-port, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  interval: 150s
  metrics: |
    - name: success
      query: |
        (
          sum(rate(front_requests_total{pod=~"{{pods}}", status_code!~"5.."}[2m]))
          /
          sum(rate(front_requests_total{pod=~"{{pods}}"}[2m]))
        ) or vector(1)
      min: 0.95
      every: 30s
      failure-limit: 3
    - name: p95
      query: |
        histogram_quantile(0.95,
          sum(rate(front_request_duration_seconds_bucket{pod=~"{{pods}}"}[2m])) by (le)
        ) or vector(0)
      max: 0.5
      every: 30s
      failure-limit: 3
users: httproute/web
rps: 10
relabel:
- source_labels: [__name__]
  regex: http_request(.*)
  target_label: __name__
  replacement: front_request$1
- source_labels: [status]
  target_label: status_code
- {regex: status|code, action: labeldrop}
ends: rolled-back metric-failed
---
kind: Service
metadata:
  labels: {app: web}
