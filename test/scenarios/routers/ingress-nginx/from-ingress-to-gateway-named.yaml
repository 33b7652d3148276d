scenario: during a move to the Gateway API, the HTTPRoute in `route` is split and the remaining Ingress gets a warning
source: https://github.com/kubernetes-sigs/ingress2gateway/issues/267
base: [deployment, service, ingress, httproute]
with:
  route: httproute/web
users: httproute/web
ends: promoted completed
rules: [bypass-ingress]
shows: ['Ingress web']
---
kind: Ingress
spec: { rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
