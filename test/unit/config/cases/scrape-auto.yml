bare: true
inputs:
  image: a:1
  deployment: checkout
  metrics: "- preset: auto"
file: |
  scrape: auto
