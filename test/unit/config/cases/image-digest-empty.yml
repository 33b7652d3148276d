# The build pushed nothing.
inputs:
  image: "ghcr.io/acme/checkout@"
