scenario: a typo in the route's name is rejected, and the error suggests the existing route
source: docs/routers/gateway-api.md
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  route: httproute/wbe
users: httproute/web
ends: rejected route-not-found
rules: [route-missing]
shows: [HTTPRoute shop/wbe, '"web"']
