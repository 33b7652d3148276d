scenario: a good version passes an error ratio with `clamp_min` on its denominator and `or vector(0)` on both sides
source: Sagar2005918/easy-devops-platform, k8s/analysis-template.yaml
base: [deployment, service-unnamed-port, httproute]
with:
  interval: 90s
  metrics: |
    - name: errors
      query: |
        (sum(rate(app_answers_total{status=~"5..",pod=~"{{pods}}"}[2m])) or vector(0))
        /
        clamp_min((sum(rate(app_answers_total{pod=~"{{pods}}"}[2m])) or vector(0)), 0.001)
      max: 0.05
      every: 30s
      failure-limit: 2
users: httproute/web
rps: 10
relabel:
- source_labels: [__name__]
  regex: http_requests(.*)
  target_label: __name__
  replacement: app_answers$1
ends: promoted completed
---
kind: Service
metadata:
  labels: {app: web}
