scenario: an HTTPRoute with a rewrite and two Services on the same pods without weights, as the plugin of Argo Rollouts wanted it
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/issues/87
with:
  image: registry.example/web:2
  deployment: web
  service: web-stable-service
  route: httproute/web
  interval: 20s
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
shows: ["web-canary-service"]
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
  name: web-stable-service
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: v1
kind: Service
metadata:
  name: web-canary-service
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
    - matches: [{ path: { type: PathPrefix, value: /shop/ } }]
      filters: [{ type: URLRewrite, urlRewrite: { path: { type: ReplacePrefixMatch, replacePrefixMatch: / } } }]
      backendRefs:
        - { kind: Service, name: web-stable-service, port: 80 }
        - { kind: Service, name: web-canary-service, port: 80 }
