scenario: a URL that ends in `/api/v1` is accepted as the Prometheus address
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/8283
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}/api/v1"
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
