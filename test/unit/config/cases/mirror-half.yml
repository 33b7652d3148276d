inputs:
  image: ghcr.io/acme/checkout:2
  deployment: checkout
  mirror: "0.5"
