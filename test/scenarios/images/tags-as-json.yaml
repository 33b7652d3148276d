scenario: a multi-line JSON array of tags from `toJSON` is accepted
source: https://github.com/docker/metadata-action/issues/164
base: [deployment, service, httproute]
with:
  image: |
    [
      "ghcr.io/acme/web:main",
      "ghcr.io/acme/web:sha-4b4f1f1"
    ]
users: httproute/web
ends: promoted completed
rules: [image-several-tags]
shows: [sha-4b4f1f1]
