scenario: a backend that rewrites the host is copied for the canary
source: https://github.com/envoyproxy/gateway/issues/9095
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: rolled-back metric-failed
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
    - matches: [ { path: { type: Exact, value: /ping } } ]
      backendRefs:
        - { name: web, port: 80, filters: [ { type: URLRewrite, urlRewrite: { hostname: web.internal } } ] }
