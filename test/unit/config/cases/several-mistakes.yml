bare: true
inputs:
  image: ghcr.io/acme/checkout:1.4.2
  weights: 10, 5
  interval: "60"
unknown: [promethus]
file: |
  # one release, many slips
  deployment: checkout
  prometheus: service://monitoring/prometheus:9090
  timeout: 5
  metrics:
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}"}
      failures: http_requests_total{pod=~"{{pods}}", code=~"5.."}
    - name: p99 latency
      query: histogram_quantile(0.99, rate(x_bucket{pod=~"{{pod}}"}[{{window}}]))
      max-incerase: 20%
      max: 0.5
  route: htproute/checkout
