scenario: "`preset: auto` is rejected for Rocket's prefixed counter, and the error suggests selectors"
source: https://docs.rs/rocket_prometheus
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "rocket_http_requests_total" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "rocket_http_requests_duration_seconds_$1" }
  - { regex: "code", action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
rules: [preset-ambiguous-counter]
shows: [rocket_http_requests_total, "requests:", "failures:"]
