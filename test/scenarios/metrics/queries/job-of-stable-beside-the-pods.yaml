scenario: a query with `{{pods}}` and a `job` label that only stable's series have is rejected before traffic shifts
source: amitopenwriteup/payments-api, k8s/analysis-template.yaml
base: [deployment, service-unnamed-port, httproute]
with:
  interval: 2m
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{job="web", namespace="{{namespace}}", pod=~"{{pods}}", status=~"5.."}[1m]))
        /
        sum(rate(http_requests_total{job="web", namespace="{{namespace}}", pod=~"{{pods}}"}[1m]))
      max: 0.05
      every: 30s
      failure-limit: 2
users: httproute/web
rps: 10
relabel:
- source_labels: [pod]
  regex: (web|web-canary)-[a-z0-9]+-[a-z0-9]+
  target_label: job
  replacement: $1
- source_labels: [pod]
  regex: (web|web-canary)-[a-z0-9]+-[a-z0-9]+
  target_label: service
  replacement: $1
ends: rejected invalid-config
rules: [monitor-label-selects-stable]
shows: ['job="web"']
---
kind: Service
metadata:
  labels: {app: web}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web}
spec:
  selector:
    matchLabels: {app: web}
  namespaceSelector:
    matchNames: [shop]
  endpoints:
  - {targetPort: http}
