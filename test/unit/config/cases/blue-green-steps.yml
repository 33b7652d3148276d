inputs:
  image: ghcr.io/acme/checkout:1.4.2
  deployment: checkout
  strategy: blue-green
  keep-stable: 1h
  steps: "- weight: 5"
