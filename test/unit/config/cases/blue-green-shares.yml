inputs:
  image: ghcr.io/acme/checkout:1.4.2
  deployment: checkout
  strategy: Blue-Green
  weights: 1, 10
  interval: 30s
  keep-stable: 1h
