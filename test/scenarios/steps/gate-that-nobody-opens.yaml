scenario: an approval that never comes is rolled back at `approval-timeout`, and the log shows how to resume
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
