scenario: a `failures` selector by status is rejected, because the nginx exporter has no status label
source: https://github.com/nginx/nginx-prometheus-exporter/issues/796
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      requests: nginx_http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: nginx_http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", status=~"5.."}
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: nginx_http_requests_total }
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
rules: [selector-unknown-label]
shows: [status]
