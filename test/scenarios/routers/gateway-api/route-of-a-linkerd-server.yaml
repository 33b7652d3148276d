scenario: a route that only says who may call a Server of Linkerd is refused with a way to split
source: https://github.com/linkerd/linkerd2/issues/13166
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: httproute/web
ends: rejected route-not-found
shows:
  - Server
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web, team: shop }, annotations: { linkerd.io/inject: enabled } }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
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
