inputs:
  scrape: ":HTTP/metrics"
  metrics: "- preset: http"
