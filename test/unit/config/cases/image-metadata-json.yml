# The output `json` of docker/metadata-action.
inputs:
  image: '{"tags":["ghcr.io/acme/checkout:main","ghcr.io/acme/checkout:sha-860c190"],"labels":{"a":"b"}}'
