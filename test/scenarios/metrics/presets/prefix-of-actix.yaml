scenario: "`preset: auto` is rejected for a counter with an ambiguous prefix, and the error suggests selectors"
source: https://lib.rs/crates/actix-web-prom
base: [deployment, service, httproute, auto-metrics]
relabel:
  - { source_labels: [__name__], regex: http_(.*), target_label: __name__, replacement: api_http_$1 }
  - { regex: code, action: labeldrop }
rps: 10
users: httproute/web
ends: rejected metric-not-found
rules: [preset-ambiguous-counter]
shows: ["failures: api_http_requests_total{"]
