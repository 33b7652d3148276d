scenario: "`User` and `Password`, as in Grafana's data source form, are sent as basic authentication"
source: https://github.com/GreptimeTeam/docs/pull/708
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
  prometheus-headers: |
    User: reader
    Password: sandbox-reader-52be07a1
    x-greptime-db-name: public
users: httproute/web
login: "Basic cmVhZGVyOnNhbmRib3gtcmVhZGVyLTUyYmUwN2Ex"
ends: promoted completed
rules: [headers-suspect, preset-auto-selected]
hides: [sandbox-reader-52be07a1]
