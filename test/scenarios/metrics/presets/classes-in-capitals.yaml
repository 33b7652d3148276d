scenario: "`preset: auto` rolls back a bad version when status codes are labelled `5XX`"
source: https://docs.konghq.com/hub/kong-inc/prometheus/
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [code], regex: (.).., target_label: code, replacement: $1XX }
  - { regex: status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
