inputs:
  prometheus: "https://reader:12/t0ps3cret@prometheus.example.com"
