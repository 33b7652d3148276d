scenario: headers as a list of quoted lines, as in a VMUser, are sent to Prometheus
source: https://github.com/VictoriaMetrics/operator/pull/363
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
  prometheus-headers: |
    headers:
      - "Authorization: Bearer made-up-reader-5521"
      - "X-Scope-OrgID: shop"
login: Bearer made-up-reader-5521
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
hides: [made-up-reader-5521]
