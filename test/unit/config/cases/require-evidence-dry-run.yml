file: |
  require-evidence: 3x
  metrics:
    - preset: http
      dry-run: true
    - name: p99
      query: p99{pod=~"{{pods}}"}
      max: 1
