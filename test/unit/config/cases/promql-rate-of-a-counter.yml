file: |
  metrics:
    - name: a rate
      requests: sum(rate(a{pod=~"{{pods}}"}[1m]))
      failures: rate(a{pod=~"{{pods}}"}[1m]) + rate(b{pod=~"{{pods}}"}[1m])
