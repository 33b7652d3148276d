scenario: a VictoriaMetrics URL whose `extra_label` parameter contains a second `=` is accepted
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/1450
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
  prometheus: "{{store}}?extra_label=job=pods"
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
