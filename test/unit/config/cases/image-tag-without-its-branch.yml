inputs:
  image: "ghcr.io/acme/web:-02e9f5e"
