scenario: two paths with a comma between them are two checks
source: https://github.com/argoproj/argo-rollouts/issues/3061
# The pods of the sandbox answer on no other path.
base: [deployment, service, httproute, auto-metrics]
with:
  checks: /metrics?live, /metrics?ready
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
shows: ["/metrics?live", "/metrics?ready"]
