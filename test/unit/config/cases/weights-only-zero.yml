inputs:
  image: ghcr.io/acme/checkout:2
  deployment: checkout
  preview: header x-canary=always
  weights: "0"
