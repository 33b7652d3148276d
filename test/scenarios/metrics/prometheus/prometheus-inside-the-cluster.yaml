scenario: an in-cluster Prometheus URL copied from Grafana is rejected as unreachable, and the error suggests `service://`
source: https://github.com/IBM/operator-sample-go/issues/75
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: http://prometheus-operated.monitoring.svc.cluster.local:9090
users: httproute/web
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable]
shows: ["service://monitoring/prometheus-operated:9090"]
