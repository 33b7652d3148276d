inputs:
  image: ghcr.io/acme/checkout:feature/login
