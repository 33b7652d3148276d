scenario: a new version that no longer exports request metrics is rolled back for lack of data
source: https://github.com/micrometer-metrics/micrometer/issues/3726
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  no-data-timeout: "30s"
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "http_server_requests_seconds_$1" }
  - { regex: "code", action: labeldrop }
  - { source_labels: [version], regex: "2", action: drop }
users: httproute/web
ends: rolled-back metric-no-data
rules: [preset-auto-selected]
