inputs:
  prometheus: "service://monitoring/prometheus"
