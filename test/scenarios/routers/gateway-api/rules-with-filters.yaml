scenario: an HTTPRoute keeps its path and header matches, rewrite and timeouts during a release
source: https://github.com/fluxcd/flagger/issues/1857
with:
  image: docker.io/mccutchen/go-httpbin:v2.16.0
  deployment: httpbin
users: httproute/httpbin
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: httpbin }
spec:
  replicas: 1
  selector: { matchLabels: { app: httpbin, version: v1 } }
  template:
    metadata: { labels: { app: httpbin, version: v1 } }
    spec:
      containers: [{ name: httpbin, image: "docker.io/mccutchen/go-httpbin:v2.15.0", ports: [{ containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: httpbin }
spec: { selector: { app: httpbin }, ports: [{ name: http, port: 8000, targetPort: 8080 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: apps }
spec: { gatewayClassName: istio, listeners: [{ name: http, port: 80, protocol: HTTP }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: httpbin }
spec:
  parentRefs: [{ group: gateway.networking.k8s.io, kind: Gateway, name: apps }]
  hostnames: [www.example.com]
  rules:
    - { matches: [{ path: { type: Exact, value: /health } }], backendRefs: [{ name: httpbin, port: 8000 }], timeouts: { request: 5s } }
    - matches: [{ path: { type: PathPrefix, value: /api }, headers: [{ name: x-version, value: v1 }] }, { path: { type: PathPrefix, value: /v1 } }]
      filters: [{ type: URLRewrite, urlRewrite: { path: { type: ReplacePrefixMatch, replacePrefixMatch: / } } }, { type: ResponseHeaderModifier, responseHeaderModifier: { add: [{ name: x-served-by, value: httpbin }] } }]
      backendRefs: [{ name: httpbin, port: 8000 }]
    - { matches: [{ path: { type: PathPrefix, value: / } }], backendRefs: [{ name: httpbin, port: 8000 }] }
