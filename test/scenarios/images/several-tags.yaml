scenario: given the tags from docker/metadata-action, the commit tag is released
source: https://github.com/docker/metadata-action#outputs
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: |
    registry.example/web:latest
    registry.example/web:main
    registry.example/web:sha-860c190
  deployment: web
users: httproute/web
ends: promoted completed
rules: [image-several-tags]
shows: [3 tags, "web:sha-860c190"]
