scenario: a shell variable in a header fails to authenticate, and a warning suggests a workflow expression
source: https://github.com/fluxcd/flagger/issues/1064
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus-headers: 'Authorization: Bearer $PROM_TOKEN'
  prometheus: '{{store}}'
users: httproute/web
login: "Bearer sandbox-reader-52be07a1"
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable, headers-suspect]
shows: ["${{"]
