inputs:
  scrape: "http://10.0.0.1:9102/metrics"
  metrics: "- preset: http"
