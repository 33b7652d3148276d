scenario: headers that are a list of quoted lines, as a VMUser has them, are sent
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
