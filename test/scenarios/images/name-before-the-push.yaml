scenario: the name that an image has before it is pushed is warned of, with the repository that runs
source: https://github.com/redhat-actions/buildah-build/issues/6
base: [deployment, service, httproute]
with:
  image: web:2
  command: plan
ends: planned planned
rules: [image-without-registry]
shows: [ghcr.io/acme/web]
