bare: true
file: |
  image:
    - app=ghcr.io/acme/checkout:1.4.2
    - proxy=localhost:5000/proxy@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  deployment: checkout
  service: checkout
  route: [httproute/checkout, GRPCRoutes/checkout-grpc]
  steps:
    - weight: 2.5
      interval: 30s
    - weight: 50
  prometheus: https://prometheus.example.com/tenant/
  comment: true
  commit-status: auto
  pod-logs: off
  fail-on-rollback: false
  timeout: 1h30m
  drain: 0s
  metrics:
    - name: p99
      query: rate(x{pod=~"{{pods}}"}[{{window}}])
      max-increase: 20%
      on-no-data: fail
      dry-run: true
      every: 15s
      failure-limit: 2
