inputs:
  scrape: ":9102/metrics/../admin"
  metrics: "- preset: http"
