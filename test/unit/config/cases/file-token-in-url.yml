file: |
  prometheus: https://prometheus.example.com?api_key=t0ps3cret
