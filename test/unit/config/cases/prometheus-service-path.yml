inputs:
  prometheus: "service://monitoring/prometheus:9090/../../../secrets?token=t0ps3cret"
