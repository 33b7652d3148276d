scenario: a local image name without a registry gets a warning that shows stable's repository
source: https://github.com/redhat-actions/buildah-build/issues/6
base: [deployment, service, httproute]
with:
  image: web:2
  command: plan
ends: planned planned
rules: [image-without-registry]
shows: [ghcr.io/acme/web]
