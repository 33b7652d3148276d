scenario: a selector that begins with its brace, which YAML takes for a map, is told the form that keeps it
source: https://github.com/prometheus/prometheus/issues/5047
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      requests: {__name__="http_requests_total", pod=~"{{pods}}"}
      failures: {__name__="http_requests_total", pod=~"{{pods}}", code=~"5.."}
users: httproute/web
ends: rejected invalid-config
shows: ["requests: |"]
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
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
