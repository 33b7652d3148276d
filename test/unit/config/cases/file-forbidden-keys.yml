file: |
  command: run
  config: x.yml
  namespace: shop
  kubeconfig: x
  context: y
  github-token: t0ps3cret
  prometheus-headers: "Authorization: Bearer t0ps3cret"
  watchdog-image: a
  watchdog-after: 60s
  password: t0ps3cret
  prometheus-token: t0ps3cret
  prometheus: https://user:t0ps3cret@prometheus.example.com
