scenario: "`Bearer TOKEN` without a header name in `prometheus-headers` is sent as `Authorization`"
source: https://github.com/grafana/grafana/issues/23042
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: '{{store}}'
  prometheus-headers: Bearer glsa_0123456789abcdef
login: Bearer glsa_0123456789abcdef
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
hides: [glsa_0123456789abcdef]
