scenario: the truncated tag `sha-` is promoted as given, with a warning
source: https://github.com/docker/metadata-action/issues/38
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:sha-
users: httproute/web
ends: promoted completed
rules: [image-tag-truncated]
