# `cut -d: -f2` before.
inputs:
  image: "ghcr.io/acme/checkout@aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
