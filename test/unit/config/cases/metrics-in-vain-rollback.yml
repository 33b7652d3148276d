# A rollback is not held up.
bare: true
inputs:
  command: rollback
  deployment: checkout
  prometheus: service://monitoring/prometheus:9090
  metrics: |
    - name: same for both
      requests: r{app="checkout"}
      failures: r{app="checkout", code=~"5.."}
