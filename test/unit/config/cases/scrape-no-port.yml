inputs:
  scrape: "/metrics"
  metrics: "- preset: http"
