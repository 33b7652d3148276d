scenario: a digest written after `:` instead of `@` is accepted
source: https://github.com/redhat-actions/push-to-registry/issues/11
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:sha256:3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e
  command: plan
ends: planned planned
shows: ["sha256:3f9a1c7e3f9a passed pre-flight"]
