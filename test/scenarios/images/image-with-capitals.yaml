scenario: an image with capitals from `github.repository` is lowercased and promoted
source: https://github.com/macbre/push-to-ghcr/pull/24
base: [deployment, service, httproute]
with:
  image: ghcr.io/Acme/Web:2
ends: promoted completed
shows: ["ghcr.io/acme/web:2"]
hides: ["ghcr.io/Acme/Web:2"]
