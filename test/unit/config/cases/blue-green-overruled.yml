file: |
  strategy: blue-green
  keep-stable: 1h
inputs:
  image: ghcr.io/acme/checkout:1.4.2
  deployment: checkout
  strategy: canary
