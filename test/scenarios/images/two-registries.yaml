scenario: one image in two registries is rejected when the Deployment uses neither of them
source: https://github.com/TheDarthMole/upswake/pull/255
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: |
    acme/web:1.4.2
    ghcr.io/acme/web:1.4.2
users: httproute/web
ends: rejected invalid-config
rules: [image-repository-unknown]
