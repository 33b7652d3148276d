scenario: "`preset: auto` rolls back a bad version of a Node.js app with the custom label `statusCode`"
source: https://github.com/siimon/prom-client
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [code], target_label: statusCode }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
