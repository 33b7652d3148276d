scenario: an address that ends with the version of the API is that of the store
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/8283
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}/api/v1"
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
