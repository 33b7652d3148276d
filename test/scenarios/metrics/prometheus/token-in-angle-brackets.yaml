scenario: a token left in angle brackets fails to authenticate and gets a warning
source: https://github.com/grafana/grafana/pull/126321
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
  prometheus-headers: |
    Authorization: Bearer <sandbox-reader-52be07a1>
users: httproute/web
login: "Bearer sandbox-reader-52be07a1"
ends: rejected metrics-unreachable
rules: [headers-suspect, metrics-provider-unreachable]
hides: [sandbox-reader-52be07a1]
