scenario: route discovery ignores an HTTPRoute that only redirects to HTTPS, and the release is promoted
source: gateway-api.sigs.k8s.io, "HTTP redirects"
base: [deployment, service-unnamed-port]
users: httproute/web
ends: promoted completed
---
kind: Deployment
spec:
  template:
    metadata: { labels: { version: "1" } }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web-redirect }
spec:
  parentRefs: [{ name: web, sectionName: http }]
  rules: [{ filters: [{ type: RequestRedirect, requestRedirect: { scheme: https, statusCode: 301 } }] }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web, sectionName: https }]
  rules:
    - matches: [{ path: { type: PathPrefix, value: /old } }]
      filters: [{ type: URLRewrite, urlRewrite: { path: { type: ReplacePrefixMatch, replacePrefixMatch: / } } }]
      backendRefs: [{ name: web, port: 80 }]
    - backendRefs: [{ name: web, port: 80 }]
