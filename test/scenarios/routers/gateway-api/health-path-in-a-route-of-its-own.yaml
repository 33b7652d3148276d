scenario: a second route for the health path, which is not named, is warned of
source: https://github.com/envoyproxy/gateway/issues/4863
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: httproute/web
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
shows:
  - httproute/web-health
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
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - matches: [{ path: { type: PathPrefix, value: /v1/web } }]
      backendRefs: [{ name: web, port: 80, group: "", kind: Service, weight: 1 }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web-health }
spec:
  parentRefs: [{ name: web }]
  rules:
    - matches: [{ path: { type: Exact, value: /health } }]
      backendRefs: [{ name: web, port: 80 }]
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata: { name: web }
spec:
  targetRefs: [{ group: gateway.networking.k8s.io, kind: HTTPRoute, name: web }]
  healthCheck:
    active: { type: HTTP, http: { path: /health }, interval: 5s, unhealthyThreshold: 1 }
