inputs:
  image: ghcr.io/acme/checkout:1.4,ghcr.io/acme/checkout:1.4.2,ghcr.io/acme/checkout:latest
