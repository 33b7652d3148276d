scenario: "`bound: 500ms` on `preset: auto` is accepted for the histogram that the preset finds"
source: https://github.com/fluxcd/flagger/blob/main/docs/gitbook/usage/metrics.md
base: [deployment, service, httproute]
with:
  command: plan
  metrics: |
    - preset: auto
      bound: 500ms
rps: 10
users: httproute/web
ends: planned planned
rules: [preset-auto-selected]
