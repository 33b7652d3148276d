scenario: a quoted metric name with OpenTelemetry's dots is accepted, and a bad version is rolled back
source: https://github.com/prometheus-community/helm-charts/issues/5787
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: '{"http.server.request.duration_seconds_count", pod=~"{{pods}}"}'
      failures: '{"http.server.request.duration_seconds_count", pod=~"{{pods}}", code=~"5.."}'
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_request_duration_seconds_(.*)
    target_label: __name__
    replacement: http.server.request.duration_seconds_$1
ends: rolled-back metric-failed
