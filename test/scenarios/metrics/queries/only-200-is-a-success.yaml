scenario: a bad version is rolled back by its ratio of status 200, after `failure-limit` tolerates three bad measurements
source: changken/eks-app, k8s/analysis-template.yaml
base: [deployment, service-unnamed-port, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  interval: 3m
  metrics: |
    - name: success
      query: |
        sum(rate(own_http_requests_total{status="200", pod=~"{{pods}}"}[2m]))
        /
        sum(rate(own_http_requests_total{pod=~"{{pods}}"}[2m]))
      min: 0.95
      every: 30s
      failure-limit: 3
users: httproute/web
rps: 10
relabel:
- source_labels: [__name__]
  regex: http_requests(.*)
  target_label: __name__
  replacement: own_http_requests$1
ends: rolled-back metric-failed
---
kind: Service
metadata:
  labels: {app: web}
