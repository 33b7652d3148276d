scenario: a bad version is rolled back when no series has a status label and only successes are timed
source: https://github.com/fabric8-services/fabric8-wit/pull/1903
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: successes
      query: |
        sum(rate(web_request_successful_duration_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])) / sum(rate(web_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m]))
      min: 0.99
relabel:
  - { source_labels: [__name__, code], regex: "http_request_duration_seconds_.*;5..", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "web_request_successful_duration_seconds_$1" }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "web_requests_total" }
  - { source_labels: [code], regex: "2..", target_label: entity, replacement: cart }
  - { source_labels: [code], regex: "5..", target_label: entity, replacement: order }
  - { regex: "code|status", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
