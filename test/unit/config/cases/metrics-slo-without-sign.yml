file: |
  metrics:
    - name: a number
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      slo: 99.9
    - name: in quotes
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      slo: "99"
