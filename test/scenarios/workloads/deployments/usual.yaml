scenario: the usual shop is released
source: docs/recipes.md
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
users: httproute/web
ends: promoted completed
