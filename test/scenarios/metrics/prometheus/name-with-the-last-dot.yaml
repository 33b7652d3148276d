scenario: an in-cluster Prometheus FQDN with a trailing dot is rejected as unreachable, and the error suggests `service://`
source: https://github.com/VictoriaMetrics/helm-charts/issues/2380
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: http://prometheus.monitoring.svc.cluster.local.:9090
users: httproute/web
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable]
shows: ["service://monitoring/prometheus:9090"]
