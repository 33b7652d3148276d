scenario: a gate before the promotion that nobody opens says how to open it, and goes back
source: https://github.com/fluxcd/flagger/issues/1344
base: [deployment, service, httproute, auto-metrics]
with:
  weights: ''
  interval: ''
  approval-timeout: 30s
  steps: |
    - { weight: 20, interval: 3s }
    - { weight: 50, interval: 3s, approval: true }
users: httproute/web
ends: rolled-back approval-timeout
rules: [interval-short, preset-auto-selected]
shows: [resume]
