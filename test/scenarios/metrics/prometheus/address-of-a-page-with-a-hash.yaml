scenario: the address of a page with a slash, a hash and a date is that of the store
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/5203
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}/graph/#/cardinality?date=2024-03-05"
users: httproute/web
ends: promoted completed
rules: [address-normalised, preset-auto-selected]
