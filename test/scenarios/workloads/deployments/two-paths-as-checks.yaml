scenario: two comma-separated paths in `checks` run as two checks
source: https://github.com/argoproj/argo-rollouts/issues/3061
# Both checks use /metrics, because the sandbox's pods serve no other path.
base: [deployment, service, httproute, auto-metrics]
with:
  checks: /metrics?live, /metrics?ready
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
shows: ["/metrics?live", "/metrics?ready"]
