scenario: Mimir's `/prometheus` path on a plain Prometheus is rejected, and the error blames the path for the 404
source: https://github.com/grafana/mimir/issues/7074
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}/prometheus"
users: httproute/web
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable]
shows: ["404", path]
hides: ["such as `/prometheus`"]
