# The output `metadata` of docker/build-push-action.
inputs:
  image: |
    {
      "containerimage.digest": "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef",
      "image.name": "ghcr.io/acme/checkout:1.4.2,ghcr.io/acme/checkout:latest"
    }
