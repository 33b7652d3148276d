scenario: a bad version is rolled back by selectors on the django-prometheus response counter
source: https://github.com/netdata/netdata/issues/10927
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: django_http_responses_total_by_status_view_method_total{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: django_http_responses_total_by_status_view_method_total{namespace="{{namespace}}", pod=~"{{pods}}", status=~"5.."}
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: django_http_responses_total_by_status_view_method_total }
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [code], target_label: status }
  - { regex: code, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
