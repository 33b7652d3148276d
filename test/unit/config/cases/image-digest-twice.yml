# The output has `sha256:` already.
inputs:
  image: "ghcr.io/acme/checkout@sha256:sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
