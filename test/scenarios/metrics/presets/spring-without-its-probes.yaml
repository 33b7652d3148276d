scenario: a bad version is rolled back by selectors that exclude Spring's Actuator endpoints
source: https://github.com/spring-projects/spring-framework/issues/31367
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: http_server_requests_seconds_count{pod=~"{{pods}}", uri!~"/actuator.*"}
      failures: http_server_requests_seconds_count{pod=~"{{pods}}", uri!~"/actuator.*", status=~"5.."}
relabel:
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: http_server_requests_seconds_$1 }
  - { regex: code, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
