inputs:
  image: ghcr.io/acme/checkout:refs/tags/v1.4.2
