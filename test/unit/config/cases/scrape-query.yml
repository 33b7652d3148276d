inputs:
  scrape: ":9102/metrics?name=a"
  metrics: "- preset: http"
