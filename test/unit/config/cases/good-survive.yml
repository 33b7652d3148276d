inputs:
  watchdog-image: 'registry.example/tools/kubectl@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef'
  watchdog-service-account: 'canary-watchdog'
  watchdog-after: '2m'
file: |
  steps:
    - { weight: 5, interval: 30s }
    - { weight: 20, approval: true }
    - { weight: 50, approval: false }
  until: 20
  hold: 24h
  lock-wait: 10m
  on-cancel: keep
  on-expired: rollback
  approvers: [octocat, '@Hubot']
  self-approval: false
  approval-timeout: 90m
