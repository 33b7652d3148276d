scenario: a VictoriaMetrics vmui URL is accepted as the Prometheus address
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/2066
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}/vmui/?#/?g0.expr=up"
users: httproute/web
ends: promoted completed
rules: [address-normalised, preset-auto-selected]
