scenario: an in-cluster Prometheus host name without a scheme is queried through the API server
source: https://github.com/opencost/opencost/issues/340
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  prometheus: prometheus.monitoring.svc.cluster.local:9090
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
