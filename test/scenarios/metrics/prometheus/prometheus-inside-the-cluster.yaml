scenario: the address that Grafana has of Prometheus is one for pods only, and is told the one that works
source: https://github.com/IBM/operator-sample-go/issues/75
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: http://prometheus-operated.monitoring.svc.cluster.local:9090
users: httproute/web
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable]
shows: ["service://monitoring/prometheus-operated:9090"]
