inputs:
  scrape: "checkout:9102/metrics"
  metrics: "- preset: http"
