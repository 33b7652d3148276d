# A user and a token as Grafana Cloud and Prometheus have them, and without its header as people keep it in a secret.
inputs:
  prometheus: https://metrics.example/api/prom
  prometheus-headers: |
    basic_auth:
      username: 123456
      password: glc_t0ps3cret
