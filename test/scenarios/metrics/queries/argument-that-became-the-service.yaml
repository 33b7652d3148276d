scenario: a bad version is rolled back by a query that selects by `{{service}}`
source: SumitDalavi/gitops-progressive-delivery, k8s/analysis-template.yaml
base: [deployment, service-unnamed-port, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  interval: 2m
  metrics: |
    - name: success
      query: |
        sum(rate(http_requests_total{status=~"2.*", service="{{service}}"}[2m]))
        /
        sum(rate(http_requests_total{service="{{service}}"}[2m]))
      min: 0.95
      every: 1m
users: httproute/web
rps: 10
relabel:
- source_labels: [pod]
  regex: (web|web-canary)-[a-z0-9]+-[a-z0-9]+
  target_label: service
  replacement: $1
ends: rolled-back metric-failed
---
kind: Service
metadata:
  labels: {app: web}
