# Joined as a tag would be.
inputs:
  image: "ghcr.io/acme/checkout:1.4.2:sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
