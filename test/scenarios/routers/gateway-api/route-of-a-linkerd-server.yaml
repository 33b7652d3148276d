scenario: an HTTPRoute that only authorises calls to a Linkerd Server is rejected, because it cannot split traffic
source: https://github.com/linkerd/linkerd2/issues/13166
base: [deployment, service]
with:
  route: httproute/web
ends: rejected route-not-found
rules: [linkerd-inbound-route]
shows: [Server]
---
kind: Deployment
spec:
  template:
    metadata: { labels: { team: shop }, annotations: { linkerd.io/inject: enabled } }
---
apiVersion: policy.linkerd.io/v1beta3
kind: Server
metadata: { name: web }
spec: { podSelector: { matchLabels: { team: shop } }, port: 8080, proxyProtocol: HTTP/2 }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ group: policy.linkerd.io, kind: Server, name: web }]
  rules: [{ matches: [{ path: { type: PathPrefix, value: / } }] }]
