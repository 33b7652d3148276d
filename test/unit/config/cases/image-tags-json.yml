inputs:
  image: '["ghcr.io/acme/checkout:latest","ghcr.io/acme/checkout:pr-7"]'
