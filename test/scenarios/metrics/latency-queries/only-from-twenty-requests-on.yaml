scenario: a good version passes queries that return a value only after twenty requests
source: bayerleindev/my-api-manifests, k8s/analysis-template.yaml
base: [deployment, service-unnamed-port, httproute]
with:
  interval: 2m
  metrics: |
    - name: errors
      query: |
        (
          (sum(increase(http_server_requests_seconds_count{namespace="{{namespace}}", application="info", pod=~"{{pods}}", uri="/api/info", status=~"5.."}[2m])) or vector(0))
          /
          sum(increase(http_server_requests_seconds_count{namespace="{{namespace}}", application="info", pod=~"{{pods}}", uri="/api/info"}[2m]))
        )
        and on()
        (sum(increase(http_server_requests_seconds_count{namespace="{{namespace}}", application="info", pod=~"{{pods}}", uri="/api/info"}[2m])) >= 20)
      max: 0.01
      every: 30s
      failure-limit: 1
    - name: p95
      query: |
        histogram_quantile(0.95, sum by (le) (rate(http_server_requests_seconds_bucket{namespace="{{namespace}}", application="info", pod=~"{{pods}}", uri="/api/info"}[2m])))
        and on()
        (sum(increase(http_server_requests_seconds_count{namespace="{{namespace}}", application="info", pod=~"{{pods}}", uri="/api/info"}[2m])) >= 20)
      max: 0.5
      every: 30s
      failure-limit: 1
users: httproute/web
rps: 10
relabel:
- source_labels: [__name__]
  regex: http_request_duration_seconds(.*)
  target_label: __name__
  replacement: http_server_requests_seconds$1
- source_labels: [__name__]
  regex: http_server.*
  target_label: application
  replacement: info
- source_labels: [__name__]
  regex: http_server.*
  target_label: uri
  replacement: /api/info
ends: promoted completed
---
kind: Service
metadata:
  labels: {app: web}
