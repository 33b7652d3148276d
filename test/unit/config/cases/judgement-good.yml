inputs:
  odds: strict
  require-evidence: 3x
  ignore-first: 30s
  min-requests: "50"
  mode: dry-run
  metrics: |
    - name: errors
      requests: requests_total{pod=~"{{pods}}"}
      failures: requests_total{pod=~"{{pods}}", code=~"5.."}
