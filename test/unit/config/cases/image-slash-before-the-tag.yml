inputs:
  image: "ghcr.io/acme/web/:2"
