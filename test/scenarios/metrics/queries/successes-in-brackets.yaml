scenario: a bad version is rolled back by a 2xx ratio with parentheses around each side
source: JeswinDcoutho/Project2, k8s/analysis-template.yaml
base: [deployment, service-unnamed-port, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  interval: 60s
  metrics: |
    - name: success
      query: |
        (
          sum(
            rate(node_http_requests_total{
              namespace="{{namespace}}",
              pod=~"{{pods}}",
              status=~"2.."
            }[1m])
          )
        )
        /
        (
          sum(rate(node_http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m]))
        )
      min: 0.95
      every: 15s
      failure-limit: 1
users: httproute/web
rps: 10
relabel:
- source_labels: [__name__]
  regex: http_requests(.*)
  target_label: __name__
  replacement: node_http_requests$1
ends: rolled-back metric-failed
---
kind: Service
metadata:
  labels: {app: web}
