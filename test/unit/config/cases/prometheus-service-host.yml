inputs:
  prometheus: service://prometheus.monitoring.svc:9090/prometheus
