scenario: "`preset: auto` is rejected when the app has had no traffic yet"
source: docs/guides/recipes.md
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  prometheus: service://monitoring/prometheus:9090
ends: rejected metric-not-found
rules: [preset-no-data]
shows: ["`preset: auto`"]
