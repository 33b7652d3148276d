scenario: inputs that a push does not have are empty, and take their defaults
source: https://github.com/scality/metalk8s/pull/4548
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  command: ""
  fail-on-rollback: ""
  mode: ""
  min-requests: ""
  timeout: ""
  allow: ""
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
