file: |
  odds: 30
  require-evidence: [3]
  ignore-first: 30
  min-requests: 2.5
  mode: false
  scrape: 9102
  scrape-router: { namespace: traefik }
