inputs:
  image: "https://ghcr.io/acme/checkout:1"
