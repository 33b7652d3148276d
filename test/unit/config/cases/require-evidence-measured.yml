inputs:
  require-evidence: "3"
  metrics: |
    - name: p99
      query: p99{pod=~"{{pods}}"}
      max: 1
