scenario: "`preset: auto` is rejected for a camelCase counter without a suffix, and the error suggests selectors"
source: rookie-ninja/rk-docs, docs/user-guide/gf/mid/prom.md
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "rk_prom_resCode" }
  - { source_labels: [code], target_label: resCode }
  - { regex: "code|status", action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
rules: [preset-ambiguous-counter]
shows: [rk_prom_resCode, "failures:"]
