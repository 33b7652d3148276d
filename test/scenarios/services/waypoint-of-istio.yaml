scenario: an app in an ambient mesh whose Service uses a waypoint is promoted
source: https://github.com/fluxcd/flagger/issues/1822
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
kind: Service
metadata: { labels: { istio.io/use-waypoint: waypoint, istio.io/ingress-use-waypoint: "true" } }
