scenario: "`preset: frameworks` rolls back a bad version of an Echo app"
source: https://github.com/labstack/echo-contrib/tree/master/echoprometheus
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - preset: frameworks
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: echo_requests_total }
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: echo_request_duration_seconds_$1 }
  - { regex: status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
