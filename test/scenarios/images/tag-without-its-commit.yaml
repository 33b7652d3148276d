scenario: a tag that ends where a commit should be is released as it was pushed, and warned of
source: https://github.com/docker/metadata-action/issues/38
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:sha-
users: httproute/web
ends: promoted completed
rules: [image-tag-truncated]
