inputs:
  image: |
    ghcr.io/acme/checkout:1.4.2
    docker.io/acme/checkout:1.4.2
