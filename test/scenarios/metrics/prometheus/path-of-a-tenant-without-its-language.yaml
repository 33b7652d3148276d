scenario: a VictoriaMetrics tenant URL without `/prometheus` is rejected, and the error suggests the full path
source: https://github.com/VictoriaMetrics/VictoriaMetrics/pull/1050
base: [deployment, service-numeric-target, httproute, auto-metrics]
with:
  prometheus: "{{store}}/select/0/"
users: httproute/web
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable]
shows: [/select/0/prometheus]
