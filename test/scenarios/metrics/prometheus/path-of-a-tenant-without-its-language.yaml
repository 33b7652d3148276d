scenario: the address of a tenant as vmalert takes it, without the last part, is refused with the usual path
source: https://github.com/VictoriaMetrics/VictoriaMetrics/pull/1050
base: [deployment, service-numeric-target, httproute, auto-metrics]
with:
  prometheus: "{{store}}/select/0/"
users: httproute/web
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable]
shows: [/select/0/prometheus]
