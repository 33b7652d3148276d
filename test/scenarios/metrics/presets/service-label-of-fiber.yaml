scenario: a good version of an app with Fiber, which writes its own name into the label service, is released unwarned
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
