inputs:
  scrape: ":9102/metrics/%2e%2e/admin"
  metrics: "- preset: http"
