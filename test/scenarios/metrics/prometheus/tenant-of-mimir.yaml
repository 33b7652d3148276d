scenario: a tenant header in curl's `-H` syntax is accepted for a `service://` address
source: https://grafana.com/docs/mimir/latest/manage/secure/authentication-and-authorization/
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  prometheus: service://monitoring/prometheus:9090
  prometheus-headers: "-H \"X-Scope-OrgID: shop\""
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
