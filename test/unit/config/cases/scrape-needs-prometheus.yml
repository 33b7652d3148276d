bare: true
inputs:
  image: a:1
  deployment: checkout
  scrape: ":9102"
file: |
  metrics:
    - preset: http
    - name: p99
      query: p99{pod=~"{{pods}}"}
      max: 1
    - name: saturation
      max: 0.8
      query: saturation{pod=~"{{pods}}"}
