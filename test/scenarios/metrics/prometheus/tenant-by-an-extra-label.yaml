scenario: a bad version is rolled back through a URL that limits queries to one team with `extra_label`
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
