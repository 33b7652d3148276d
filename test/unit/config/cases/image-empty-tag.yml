inputs:
  image: "ghcr.io/acme/checkout:"
