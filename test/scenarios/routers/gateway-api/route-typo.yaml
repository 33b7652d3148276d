scenario: a typo in the name of the route
source: docs/routers/gateway-api.md
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  route: httproute/wbe
users: httproute/web
ends: rejected route-not-found
rules: [route-missing]
shows: [HTTPRoute shop/wbe, '"web"']
