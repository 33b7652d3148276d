inputs:
  prometheus: "http://prometheus.example.com?token=t0ps3cret"
