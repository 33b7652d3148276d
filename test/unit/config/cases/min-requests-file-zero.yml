file: |
  min-requests: 0
  require-evidence: "x"
  metrics:
    - preset: http
