scenario: an HTTPRoute whose `parentRefs` still lists a deleted Gateway is rejected
source: https://github.com/envoyproxy/gateway/issues/774
base: [deployment, service, httproute]
users: httproute/web
ends: rejected route-not-accepted
rules: [route-not-accepted]
shows: [Gateway shop/old-gateway, parentRefs]
---
kind: HTTPRoute
spec:
  parentRefs: [{ name: old-gateway }, { name: web }]
