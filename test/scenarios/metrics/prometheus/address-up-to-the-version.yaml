scenario: a URL that ends in `/api/v1` is used as written, and pre-flight rejects it
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/8283
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}/api/v1"
users: httproute/web
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable]
shows: ["404"]
