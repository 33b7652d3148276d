inputs:
  scrape: ":70000"
  metrics: "- preset: http"
