file: |
  odds: fast
  require-evidence: 1.5
  ignore-first: 1m
  min-requests: 1
  mode: decide
  scrape: off
  scrape-router: off
  metrics:
    - preset: auto
