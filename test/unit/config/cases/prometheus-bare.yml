inputs:
  prometheus: "prometheus:9090"
