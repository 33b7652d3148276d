bare: true
inputs:
  image: a:1
  deployment: checkout
  scrape: :9102/metrics
  scrape-router: service://traefik/traefik:metrics
  metrics: |
    - name: errors
      requests: requests_total{pod=~"{{pods}}"}
      failures: requests_total{pod=~"{{pods}}", code=~"5.."}
