# As docker/metadata-action prints them.
inputs:
  image: |
    ghcr.io/acme/checkout:latest
    ghcr.io/acme/checkout:main
    ghcr.io/acme/checkout:1.4.2
    ghcr.io/acme/checkout:sha-860c190
