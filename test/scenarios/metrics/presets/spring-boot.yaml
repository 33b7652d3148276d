scenario: "`preset: auto` rolls back a bad version of a Spring Boot app with Micrometer"
source: https://github.com/spring-projects/spring-boot/issues/36911
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_requests_total, action: drop }
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: http_server_requests_seconds_$1 }
  - { source_labels: [code], target_label: status }
  - { source_labels: [status], regex: 5.., target_label: outcome, replacement: SERVER_ERROR }
  - { regex: code, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
