scenario: a bad version is rolled back when the status code is the suffix of another label's value
source: https://example-a.com/answer/74532062
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      requests: app_interface_statusCode{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: app_interface_statusCode{namespace="{{namespace}}", pod=~"{{pods}}", service=~".*\\.5.."}
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "app_interface_statusCode" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds.*", action: drop }
  - { source_labels: [code], regex: "(.*)", target_label: service, replacement: "cartService.$1" }
  - { regex: "code|status", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [selector-unknown-value]
