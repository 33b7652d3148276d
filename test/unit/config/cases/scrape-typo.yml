inputs:
  scrape: "atuo"
  metrics: "- preset: http"
