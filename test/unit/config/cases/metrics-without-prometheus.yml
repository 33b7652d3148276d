bare: true
inputs:
  image: a:1
  deployment: checkout
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}"}
      failures: http_requests_total{pod=~"{{pods}}", code=~"5.."}
