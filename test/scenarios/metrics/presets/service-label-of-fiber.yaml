scenario: a good version of a Fiber app that sets its own `service` label is promoted without a warning about the label
source: https://github.com/mynaparrot/plugNmeet-server/pull/6
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      requests: http_requests_total{service="web", pod=~"{{pods}}"}
      failures: http_requests_total{service="web", pod=~"{{pods}}", status_code=~"5.."}
users: httproute/web
relabel:
  - target_label: service
    replacement: web
  - source_labels:
      - code
    target_label: status_code
  - regex: code|status
    action: labeldrop
ends: promoted completed
