bare: true
inputs:
  image: a:1
  deployment: checkout
  scrape: off
  metrics: |
    - name: p99
      query: p99{pod=~"{{pods}}"}
      max: 1
