inputs:
  image: "ghcr.io/acme/web:Web v0.4.0"
