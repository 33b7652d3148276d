scenario: a remote read URL is accepted as the Prometheus address, with a tenant header and a different username
source: https://github.com/grafana/mimir/issues/11401
base: [deployment, service-numeric-target, httproute, auto-metrics]
with:
  prometheus: "{{store}}/api/v1/read"
  prometheus-headers: |
    X-Scope-OrgID: mimir-shop
    username: mimir
    password: tr0ub4dor-and-3
users: httproute/web
login: Basic bWltaXI6dHIwdWI0ZG9yLWFuZC0z
ends: promoted completed
rules: [headers-suspect, preset-auto-selected]
hides: [tr0ub4dor-and-3]
