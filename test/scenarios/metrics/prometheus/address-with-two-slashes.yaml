scenario: an API URL with a doubled slash is accepted as the Prometheus address
source: https://github.com/VictoriaMetrics/VictoriaMetrics/pull/2511
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}//api/v1/label/__name__/values"
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
