scenario: a digest with a doubled `sha256:` prefix is corrected and promoted
source: https://github.com/mr-smithers-excellent/docker-build-push/issues/148
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web@sha256:sha256:4b4f1f1bd1dc4b8ec6fb4a1a05ea5a1ed1f7d9a2c1f7b6de9c0d3a5e8f7b2c10
users: httproute/web
ends: promoted completed
shows: ["web@sha256:4b4f1f1bd1dc4b8ec6fb4a1a05ea5a1ed1f7d9a2c1f7b6de9c0d3a5e8f7b2c10"]
