inputs:
  image: ghcr.io/acme/checkout:2
  deployment: checkout
  preview: "cookie: canary=always"
  weights: 0, 5, 50
  until: "0"
