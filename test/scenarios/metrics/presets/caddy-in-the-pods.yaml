scenario: "`preset: auto` is rejected for a Caddy site, and the error suggests selectors for Caddy's counter"
source: https://github.com/caddyserver/caddy/pull/3709
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "caddy_http_request_duration_seconds_$1" }
  - { target_label: handler, replacement: "file_server" }
  - { target_label: server, replacement: "srv0" }
  - { regex: "status", action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
rules: [preset-ambiguous-counter]
shows: ["requests: caddy_http_request_duration_seconds_count{"]
