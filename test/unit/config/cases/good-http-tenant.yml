inputs:
  prometheus: http://prometheus.monitoring:9090
  prometheus-headers: "X-Scope-OrgID: acme"
