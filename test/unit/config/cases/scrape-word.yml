inputs:
  scrape: "yes"
  metrics: "- preset: http"
