scenario: a token in the angle brackets of a manual fails to authenticate, and a warning names the brackets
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
