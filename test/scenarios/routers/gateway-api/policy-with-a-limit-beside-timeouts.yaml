scenario: a rate limit of Envoy Gateway for a route with timeouts is no obstacle
source: https://github.com/envoyproxy/gateway/issues/4478
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
hides:
  - BackendTrafficPolicy
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web, annotations: { sandbox/controller: gateway.envoyproxy.io/gatewayclass-controller } }
spec:
  parentRefs: [ { name: web } ]
  rules:
    - matches: [ { path: { type: PathPrefix, value: /api/export } } ]
      timeouts: { backendRequest: 15m, request: 15m }
      backendRefs: [ { name: web, port: 80 } ]
    - { backendRefs: [ { name: web, port: 80 } ] }
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata: { name: web }
spec:
  targetRefs: [ { group: gateway.networking.k8s.io, kind: HTTPRoute, name: web } ]
  rateLimit: { type: Global, global: { rules: [ { limit: { requests: 200, unit: Minute } } ] } }
