scenario: headers in KEDA's `name=value,name=value` syntax are sent and are not printed
source: https://github.com/grafana/mimir/issues/9616
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus-headers: "X-Scope-OrgID=shop,Authorization=Bearer made-up-reader-key"
login: Bearer made-up-reader-key
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
hides: [made-up-reader-key]
