scenario: a typo in the name of the Service
source: docs/inputs.md
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  service: wbe
users: httproute/web
ends: rejected service-not-found
shows:
  - "Service shop/wbe does not exist → Did you mean \"web\"?"
hides:
  - "no route leads"
