# The output `metadata` of docker/bake-action, whose targets are called like the containers.
inputs:
  image: '{"buildx.build.warnings":[],"app":{"image.name":"ghcr.io/acme/app:1"},"web":{"image.name":"ghcr.io/acme/web:1"}}'
