inputs:
  scrape: ":9102//metrics"
  metrics: "- preset: http"
