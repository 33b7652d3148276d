scenario: curl's `-u` and `-H` flags on one line in `prometheus-headers` are both sent
source: https://github.com/grafana/mimir/issues/10178
base: [deployment, service-numeric-target, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
  prometheus-headers: '-u "mimir:tr0ub4dor-and-3" -H "X-Scope-OrgID: shop"'
users: httproute/web
login: Basic bWltaXI6dHIwdWI0ZG9yLWFuZC0z
ends: promoted completed
rules: [preset-auto-selected]
hides: [tr0ub4dor-and-3]
