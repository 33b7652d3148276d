scenario: of tags that are separated by commas, the one of the commit is released
source: https://github.com/devcontainers/ci/issues/235
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:main,registry.example/web:sha-860c190
users: httproute/web
ends: promoted completed
rules: [image-several-tags, preset-auto-selected]
shows: ["web:sha-860c190"]
