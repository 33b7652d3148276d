scenario: an Ingress and an HTTPRoute for one Service are rejected as ambiguous, and the error shows a `route` value for each
source: https://github.com/kubernetes-sigs/ingress2gateway/issues/267
base: [deployment, service, ingress, httproute]
users: httproute/web
ends: rejected ambiguous-route
rules: [route-ambiguous]
shows: [httproute/web, nginx/web, "route: |"]
---
kind: Ingress
spec: { rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
