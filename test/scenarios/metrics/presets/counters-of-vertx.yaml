scenario: "`preset: auto` rolls back a slow version of a Vert.x app"
source: https://github.com/vert-x3/vertx-micrometer-metrics/pull/42
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-slow
  interval: 20s
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_requests_total
    target_label: __name__
    replacement: vertx_http_server_requests_total
  - source_labels:
      - __name__
    regex: http_request_duration_seconds_(.*)
    target_label: __name__
    replacement: vertx_http_server_response_time_seconds_$1
  - regex: status
    action: labeldrop
ends: rolled-back metric-failed
rules: [preset-auto-selected]
