scenario: a web UI URL with a `#` fragment and a date is accepted as the Prometheus address
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/5203
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}/graph/#/cardinality?date=2024-03-05"
users: httproute/web
ends: promoted completed
rules: [address-normalised, preset-auto-selected]
