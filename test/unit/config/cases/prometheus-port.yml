inputs:
  prometheus: "service://monitoring/prometheus:99999"
