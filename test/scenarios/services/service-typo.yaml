scenario: a typo in `service` is rejected, and the error suggests the existing Service
source: docs/reference/inputs.md
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  service: wbe
users: httproute/web
ends: rejected service-not-found
rules: [service-missing]
shows: [Service shop/wbe, '"web"']
