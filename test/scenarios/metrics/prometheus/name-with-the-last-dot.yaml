scenario: the full name of a Service with its last dot is one for pods only, and is told the address that works
source: https://github.com/VictoriaMetrics/helm-charts/issues/2380
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: http://prometheus.monitoring.svc.cluster.local.:9090
users: httproute/web
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable]
shows: ["service://monitoring/prometheus:9090"]
