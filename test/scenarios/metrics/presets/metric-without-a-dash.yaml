scenario: a single metric in `metrics` is accepted without a list dash
source: docs/metrics/README.md
base: [deployment, service, httproute]
with:
  metrics: 'preset: auto'
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
