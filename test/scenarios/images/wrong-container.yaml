scenario: an image for a container that does not exist is rejected, and the error suggests the right name
source: docs/reference/inputs.md
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: wbe=registry.example/web:2
users: httproute/web
ends: rejected invalid-config
rules: [image-container-missing]
shows: ['"web=registry.example/web:2"']
