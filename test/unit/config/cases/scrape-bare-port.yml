inputs:
  scrape: "9102"
  metrics: "- preset: http"
