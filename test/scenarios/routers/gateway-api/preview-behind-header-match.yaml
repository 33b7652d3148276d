scenario: testers get a preview on a rule that already asks for a header and rewrites the path
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/issues/151
with:
  image: registry.example/web:2
  deployment: web
  preview: header X-Canary=true
  weights: 0, 25, 50
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
spec:
  parentRefs: [{ name: web }]
  hostnames: [shop.example]
  rules:
    - matches: [{ path: { type: PathPrefix, value: /api/web }, headers: [{ type: Exact, name: X-From-Edge, value: cdn }] }]
      filters:
        - { type: RequestHeaderModifier, requestHeaderModifier: { add: [{ name: X-Base, value: /api/web }] } }
        - { type: URLRewrite, urlRewrite: { path: { type: ReplacePrefixMatch, replacePrefixMatch: / } } }
      backendRefs: [{ name: web, port: 80 }]
