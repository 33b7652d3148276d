inputs:
  prometheus: "service://prometheus:9090"
