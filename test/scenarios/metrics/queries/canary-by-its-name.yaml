scenario: a query with the name of the canary in it is refused with the placeholder for its pods
source: https://github.com/fluxcd/flagger/issues/1434
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{namespace="shop", pod=~"web-canary-.*", code=~"5.."}[1m]))
        / sum(rate(http_requests_total{namespace="shop", pod=~"web-canary-.*"}[1m]))
      max: 0.05
users: httproute/web
ends: rejected metric-not-found
shows: ['{{pods}}']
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
