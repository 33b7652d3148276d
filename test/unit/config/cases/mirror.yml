inputs:
  image: ghcr.io/acme/checkout:2
  deployment: checkout
  mirror: 20%
  allow: repeated-requests
