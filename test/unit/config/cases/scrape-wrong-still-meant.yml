bare: true
inputs:
  image: a:1
  deployment: checkout
  scrape: "/metrics"
  metrics: "- preset: http"
