scenario: an address that holds the store to one team by a parameter judges a bad version
source: https://github.com/VictoriaMetrics/VictoriaMetrics/pull/11563
base: [deployment, service-numeric-target, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
  prometheus: "{{store}}/?extra_label=team=shop"
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
relabel:
  - target_label: team
    replacement: shop
