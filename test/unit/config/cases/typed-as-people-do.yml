# Each of these can only mean one thing.
bare: true
inputs:
  command: Plan
  image: "\"ghcr.io/Acme/checkout:1.4.2\""
  deployment: deployment.apps/checkout
  service: svc/checkout
  namespace: "'shop'"
  route: '["httproute/checkout", "grpcroute/checkout"]'
  weights: "5%, 20 %, 50%"
  interval: "`60 s`"
  timeout: 1.5 hours
  ready-timeout: 2min 30sec
  drain: "30000ms"
  until: 20%
  fail-on-rollback: "FALSE"
  comment: "no"
  approvers: |
    - octocat
    - "@hubot"
